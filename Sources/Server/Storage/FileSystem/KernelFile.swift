#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Reads small files that the kernel creates while they are read, such as those in `/proc`.
///
/// Their size is not known before.
package enum KernelFile {
    /// The largest file in bytes; all files that are read here are smaller.
    private static let sizeMax = 1 << 20

    /// Returns the content of a file; nil if there is no such file.
    package static func text(_ path: String) -> String? {
        let descriptor = retryingInterrupted { unsafe open(path, O_RDONLY | O_CLOEXEC) }
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var all: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 64 << 10)
        while all.count < sizeMax {
            let count = retryingInterrupted {
                unsafe buffer.withUnsafeMutableBytes {
                    unsafe read(descriptor, $0.baseAddress, $0.count)
                }
            }
            guard count > 0 else { return count < 0 ? nil : String(decoding: all, as: UTF8.self) }
            all += buffer[..<count]
        }
        return nil
    }

    /// Returns the lines of a file; none if there is no such file.
    package static func lines(_ path: String) -> [Substring] {
        (text(path) ?? "").split(separator: "\n")
    }
}
