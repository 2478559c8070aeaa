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
        guard let all = bytes(from: descriptor, atLeast: sizeMax), all.count < sizeMax else {
            return nil
        }
        return String(decoding: all, as: UTF8.self)
    }

    /// Whether the path leads to a pipe, a socket or a terminal.
    static func isStream(_ path: String) -> Bool {
        var status = stat()
        return unsafe stat(path, &status) == 0
            && [S_IFIFO, S_IFSOCK, S_IFCHR].contains(status.st_mode & S_IFMT)
    }

    /// Reads a stream, or standard input for nil, until it ends or has given `count` bytes.
    static func stream(_ path: String?, atLeast count: Int) throws(StorageError) -> [UInt8] {
        let descriptor = retryingInterrupted {
            path.map { unsafe open($0, O_RDONLY | O_CLOEXEC) } ?? dup(STDIN_FILENO)
        }
        defer { if descriptor >= 0 { close(descriptor) } }
        guard descriptor >= 0, let all = bytes(from: descriptor, atLeast: count) else {
            throw StorageError(errno: errno, "cannot be read", path: path ?? "-")
        }
        return all
    }

    private static func bytes(from descriptor: Int32, atLeast limit: Int) -> [UInt8]? {
        var all: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 64 << 10)
        while all.count < limit {
            let count = retryingInterrupted {
                unsafe buffer.withUnsafeMutableBytes {
                    unsafe read(descriptor, $0.baseAddress, $0.count)
                }
            }
            guard count > 0 else { return count < 0 ? nil : all }
            all += buffer[..<count]
        }
        return all
    }

    /// Returns the lines of a file; none if there is no such file.
    package static func lines(_ path: String) -> [Substring] {
        (text(path) ?? "").split(separator: "\n")
    }
}
