import Synchronization

/// Reads a small file that the user has named: it can be a pipe, or `-` for standard input.
///
/// A pipe gives its content only once, so this process keeps it for later reads.
package enum NamedFile {
    /// More than any caller accepts, so that each one can refuse an endless stream by its own limit.
    private static let streamSizeMax = 32 << 20
    private static let streams = Mutex<[String: [UInt8]]>([:])

    /// Whether the name stands for content that no later command can read again.
    package static func isPassing(_ path: String) -> Bool {
        ["-", "/dev/stdin"].contains(path) || path.hasPrefix("/dev/fd/")
            || KernelFile.isStream(path)
    }

    /// Returns the whole content; nil if there is no such file.
    ///
    /// - Throws: An error with the code `refused` if there are more than `sizeMax` bytes.
    package static func read(
        _ path: String, in fileSystem: any FileSystem = POSIXFileSystem(), sizeMax: Int = 1 << 20
    ) throws(StorageError) -> [UInt8]? {
        guard fileSystem is POSIXFileSystem, path == "-" || KernelFile.isStream(path) else {
            return try AtomicFile.read(path, in: fileSystem, sizeMax: sizeMax)
        }
        return try streams.withLock { streams throws(StorageError) in
            // A socket as standard input cannot be opened by a name.
            let name = ["-", "/dev/stdin"].contains(path) ? nil : path
            if streams[path] == nil {
                streams[path] = try KernelFile.stream(name, atLeast: streamSizeMax)
            }
            guard streams[path]?.count ?? 0 <= sizeMax else {
                throw StorageError(path, exceeds: sizeMax)
            }
            return streams[path]
        }
    }
}
