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

    /// Returns the whole content, and refuses more than 1 MiB; nil if there is no such file.
    package static func read(
        _ path: String, in fileSystem: any FileSystem = POSIXFileSystem()
    ) throws(StorageError) -> [UInt8]? {
        let sizeMax = 1 << 20
        guard let bytes = try read(path, in: fileSystem, sizeMax: sizeMax + 1) else { return nil }
        guard bytes.count <= sizeMax else {
            throw StorageError(
                .refused, "is larger than 1 MiB", path: path, advice: "check the path")
        }
        return bytes
    }

    /// Returns the content, or its first `sizeMax` bytes; nil if there is no such file.
    package static func read(
        _ path: String, in fileSystem: any FileSystem = POSIXFileSystem(), sizeMax: Int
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
            return streams[path].map { Array($0.prefix(sizeMax)) }
        }
    }
}
