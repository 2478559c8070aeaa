internal import DataHistory
internal import Storage

/// The records of clients as files of a stream: each has what is new since the one before.
struct ClientStream {
    private static let pieceSize = 1 << 20
    /// The pause between two looks, in milliseconds.
    private static let pause: Int64 = 5000

    /// What was sent of each server's file.
    private var sent: [String: Int64] = [:]
    private var nextLook: Int64 = .min

    /// Returns the next file in a part, by its name there; nil if there is nothing new.
    mutating func next(
        of part: String, in fileSystem: any FileSystem, now: Int64
    ) throws(StorageError) -> (name: String, content: [UInt8])? {
        guard now >= nextLook else { return nil }
        let folder = BackupFolder.clientsFolder(of: part)
        guard try fileSystem.exists(folder) else { return nil }
        for server in try fileSystem.list(folder).sorted() {
            let path = "\(folder)/\(server)/\(ClientRecordFile.names[1])"
            guard try fileSystem.exists(path) else { continue }
            let file = try fileSystem.open(path, .read)
            var start = sent[server] ?? 0
            // The file is a new one.
            if try file.size() < start { start = 0 }
            let piece = try file.read(at: start, count: ClientStream.pieceSize)
            guard let end = piece.lastIndex(of: UInt8(ascii: "\n")) else { continue }
            sent[server] = start + Int64(end + 1)
            return ("clients/\(server)-\(now)/\(ClientRecordFile.names[1])", Array(piece[...end]))
        }
        nextLook = now + ClientStream.pause
        return nil
    }
}
