import Messages
import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Bytes that a command reads from its standard input.
///
/// They are in a file without a name. A pipe would block us if the command does not read them all.
struct InputFile: ~Copyable {
    let descriptor: CInt

    init(_ bytes: [UInt8]) throws {
        let folder = unsafe getenv("TMPDIR").map { unsafe String(cString: $0) } ?? "/tmp"
        let letters = String(repeating: "X", count: 6)
        var template = Array("\(folder)/aviary-input-\(letters)".utf8CString)
        descriptor = unsafe mkstemp(&template)
        guard descriptor >= 0 else {
            throw LauncherError(
                "no file can be created in \(folder): \(Platform.text(of: errno)). Set TMPDIR to a "
                    + "folder where you may write")
        }
        unsafe unlink(template)
        var place = 0
        while place < bytes.count {
            let rest = Array(bytes[place...])
            let count = unsafe pwrite(descriptor, rest, rest.count, off_t(place))
            guard count >= 0 || errno == EINTR else {
                throw LauncherError("cannot write to \(folder): \(Platform.text(of: errno))")
            }
            place += max(0, count)
        }
    }

    deinit { _ = Platform.close(descriptor) }
}
