internal import AviaryJute
internal import AviaryRecords

/// The file of a server with the clients that it has had, and the one before it.
///
/// They are in `dataDir`, beside `myid`. Apache ZooKeeper and earlier releases ignore them. No start
/// needs them, so they are never synced, and a line that a crash has torn is skipped.
///
/// When the file is full, it replaces the one before it. The new file begins with the connections
/// that are still open, so that a client that has been there for months stays known.
package struct ClientRecordFile: Sendable {
    /// The names of the files, the older one first.
    package static let names = ["aviary-clients.old", "aviary-clients"]
    /// The size at which a new file begins, in bytes.
    package static let sizeMax = 8 << 20

    private static let title = "# The clients of this server; only Aviary reads this.\n"
    /// Connections before this line are closed.
    private static let start = "# The server has started."

    private let path: String
    private let fileSystem: any FileSystem
    private let sizeMax: Int
    /// Whether the file copies that of a server, which can have restarted at any time.
    private let isCopy: Bool
    private var hasBegun = false
    /// Whether the file is known to end with a whole line.
    private var isWhole = false

    /// Makes the file of a data directory; does not open it yet.
    package init(
        in directory: String, of fileSystem: any FileSystem,
        sizeMax: Int = ClientRecordFile.sizeMax, isCopy: Bool = false
    ) {
        path = "\(directory)/aviary-clients"
        self.fileSystem = fileSystem
        self.sizeMax = sizeMax
        self.isCopy = isCopy
    }

    /// Adds records to the file.
    ///
    /// `missingCount`: how many others came before them that were too many to record.
    package mutating func append(
        _ records: [ClientRecord], missingCount: Int = 0
    ) throws(StorageError) {
        var text = hasBegun || isCopy ? "" : ClientRecordFile.start + "\n"
        for record in records { text += record.line }
        if missingCount > 0 {
            text += "# \(missingCount) records are missing: too many clients came at once.\n"
        }
        let isWhole = isWhole
        self.isWhole = false
        var file = try fileSystem.open(path, .privately)
        var size = try file.size()
        if size > 0, Int(size) + text.utf8.count > sizeMax {
            let open = try openConnections()
            try fileSystem.rename(path, to: path + ".old")
            file = try fileSystem.open(path, .privately)
            size = 0
            text = ClientRecordFile.start + "\n" + open + text
        }
        if size == 0 {
            text = ClientRecordFile.title + text
        } else if !isWhole {
            text = "\n" + text
        }
        try file.write(Array(text.utf8).rawSpan, at: size)
        self.isWhole = true
        hasBegun = true
    }

    /// Returns the last records of the connections that are open, and at most half a file of them.
    private func openConnections() throws(StorageError) -> String {
        // Before the first record of this server, no connection is open.
        guard hasBegun || isCopy, try fileSystem.size(of: path) <= 4 * sizeMax,
            let bytes = try AtomicFile.read(path, in: fileSystem, sizeMax: 4 * sizeMax)
        else { return "" }
        var last: [Connection: ArraySlice<UInt8>] = [:]
        for line in bytes.split(separator: UInt8(ascii: "\n")) {
            if line.elementsEqual(ClientRecordFile.start.utf8) {
                last.removeAll()
            } else if let record = ClientRecord(line: line) {
                last[Connection(session: record.session, client: record.client)] =
                    record.event.isEnd ? nil : line
            }
        }
        var kept: [ArraySlice<UInt8>] = []
        var size = 0
        for line in last.values.sorted(by: { $0.startIndex > $1.startIndex }) {
            size += line.count + 1
            guard size <= sizeMax / 2 else { break }
            kept.append(line)
        }
        return kept.reversed().map { String(decoding: $0, as: UTF8.self) + "\n" }.joined()
    }

    private struct Connection: Hashable {
        let session: SessionID
        let client: Endpoint
    }

    /// Passes the records of a data directory to `take`, oldest first.
    ///
    /// Lines that are not complete are left out.
    package static func read(
        _ directory: String, of fileSystem: any FileSystem, _ take: (ClientRecord) -> Void
    ) throws(StorageError) {
        for name in names {
            let path = "\(directory)/\(name)"
            guard try fileSystem.exists(path) else { continue }
            let file = try fileSystem.open(path, .read)
            var rest: [UInt8] = []
            var offset: Int64 = 0
            while true {
                let piece = try file.read(at: offset, count: 1 << 20)
                offset += Int64(piece.count)
                rest += piece
                // The last line of a piece continues in the next one.
                let end = piece.isEmpty ? rest.endIndex : rest.lastIndex(of: UInt8(ascii: "\n"))
                guard let end else { continue }
                for line in rest[..<end].split(separator: UInt8(ascii: "\n")) {
                    if let record = ClientRecord(line: line) { take(record) }
                }
                rest.removeSubrange(..<end)
                if piece.isEmpty { break }
            }
        }
    }
}
