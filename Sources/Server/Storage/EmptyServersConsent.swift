import AviaryJute

/// An operator's word that servers without data may vote for the server with these files.
///
/// It is a file beside the snapshots, so only a user who could replace the data can give it. It has the
/// time at which it ends, so a file that was left behind allows nothing.
package struct EmptyServersConsent: Sendable {
    private let path: String
    private let fileSystem: any FileSystem

    package init(beside snapshots: String, in fileSystem: any FileSystem) {
        self.path = snapshots + "/acceptEmptyServers"
        self.fileSystem = fileSystem
    }

    /// Gives the consent until a time, in milliseconds since 1970.
    package func give(until end: Int64) throws(StorageError) {
        try AtomicFile.write(Array(String(end).utf8), to: path, in: fileSystem)
    }

    /// Whether no server has taken the consent yet.
    package var isWaiting: Bool {
        get throws(StorageError) { try fileSystem.exists(path) }
    }

    /// Removes the file, and returns whether it was valid at this time.
    @discardableResult
    package func take(at now: Int64) throws(StorageError) -> Bool {
        guard let bytes = try AtomicFile.read(path, in: fileSystem, sizeMax: 64) else {
            return false
        }
        try fileSystem.remove(path)
        return now <= Int64(String(decoding: bytes, as: UTF8.self)) ?? .min
    }
}
