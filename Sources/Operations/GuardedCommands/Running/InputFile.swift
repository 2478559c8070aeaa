import Messages
import SystemCalls

/// Bytes that a command reads from its standard input.
///
/// They are in a file without a name. A pipe would block us if the command does not read them all.
struct InputFile: ~Copyable {
    let descriptor: CInt

    init(_ bytes: [UInt8]) throws { descriptor = try InputFile.open(with: bytes) }

    private static func open(with bytes: [UInt8]) throws -> CInt {
        let folder = Files.temporaryFolder
        let file: CInt
        do { file = try Files.openUnnamed("\(folder)/aviary-input-") } catch {
            throw LauncherError(
                "no file can be created in \(folder): \(error). Set TMPDIR to a "
                    + "folder where you may write")
        }
        do { try Descriptor.write(bytes, to: file) } catch {
            Descriptor.close(file)
            throw LauncherError("cannot write to \(folder): \(error)")
        }
        Descriptor.rewind(file)
        return file
    }

    deinit { Descriptor.close(descriptor) }
}
