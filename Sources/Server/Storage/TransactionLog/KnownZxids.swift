import AviaryJute
package import AviaryRecords

/// Transactions that the history on this disk must contain: the first and the last one of each log.
///
/// The logs alone cannot show that the newest of them was deleted, or one that ends an epoch. This
/// list can. It is a file beside the snapshots, with one zxid in each line. Apache ZooKeeper ignores it.
///
/// A zxid enters the list after its transaction is durable, and leaves it before the server removes
/// that transaction. So a crash can leave the list incomplete, but never wrong.
package struct KnownZxids: Sendable {
    /// The most zxids in the list; then the older half leaves it.
    private static let countMax = 2000
    /// The bytes of a line: 16 hexadecimal digits and its end; a torn line does not count.
    private static let lineSize = 17

    private let fileSystem: any FileSystem
    let path: String

    /// Makes the list in a directory with snapshots; does not read it yet.
    package init(beside snapshots: String, in fileSystem: any FileSystem) {
        self.fileSystem = fileSystem
        self.path = snapshots + "/knownZxids"
    }

    /// Returns the zxids in ascending order; none if there is no list.
    package func read() throws(StorageError) -> [Zxid] { Self.zxids(in: try content()) }

    /// Adds a transaction that is durable.
    ///
    /// A failure only leaves the list incomplete, so the server can go on.
    package func add(_ zxid: Zxid) {
        guard zxid > .zero, let content = try? content() else { return }
        let present = Self.zxids(in: content)
        guard !present.contains(zxid) else { return }
        let lineCount = content.count / Self.lineSize
        guard lineCount > 0, lineCount < Self.countMax else {
            try? write(present.suffix(Self.countMax / 2) + [zxid])
            return
        }
        guard let file = try? fileSystem.open(path, .update) else { return }
        let line = Self.line(zxid)
        try? file.write(line.rawSpan, at: Int64(lineCount * Self.lineSize))
        try? file.sync()
    }

    /// Removes all zxids after `last`; durable on return.
    func keep(through last: Zxid) throws(StorageError) {
        guard try fileSystem.exists(path) else { return }
        try write(read().filter { $0 <= last })
    }

    private func content() throws(StorageError) -> [UInt8] {
        try AtomicFile.read(path, in: fileSystem, sizeMax: Self.countMax * Self.lineSize) ?? []
    }

    private func write(_ zxids: [Zxid]) throws(StorageError) {
        try AtomicFile.write(zxids.flatMap(Self.line), to: path, in: fileSystem)
    }

    static func line(_ zxid: Zxid) -> [UInt8] {
        let digits = Array(zxid.hex.utf8) + [UInt8(ascii: "\n")]
        return [UInt8](repeating: UInt8(ascii: "0"), count: lineSize - digits.count) + digits
    }

    private static func zxids(in content: [UInt8]) -> [Zxid] {
        stride(from: lineSize, through: content.count, by: lineSize).compactMap { end -> Zxid? in
            let digits = String(decoding: content[end - lineSize..<end - 1], as: UTF8.self)
            return Int64(digits, radix: 16).map { Zxid($0) }
        }.sorted()
    }
}
