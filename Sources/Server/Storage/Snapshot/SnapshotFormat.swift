import AviaryJute
package import AviaryRecords

/// The digest of the tree in a snapshot, and the transaction that it belongs to.
///
/// Transactions are applied while the snapshot is written, so this transaction is later than the
/// one in the snapshot's name.
package struct SnapshotDigest: Equatable, Sendable {
    /// The last transaction in the digest; zero if this server has not applied any yet.
    package var zxid: Zxid
    /// The version of the digest algorithm.
    package var version: Int32
    /// The sum of the digests of all znodes.
    package var digest: UInt64

    /// Makes a digest; by default of the present algorithm.
    package init(
        zxid: Zxid, version: Int32 = TransactionDigest.version, digest: UInt64
    ) {
        self.zxid = zxid
        self.version = version
        self.digest = digest
    }

    /// Returns a placeholder for an unknown digest.
    ///
    /// It has the version of no algorithm. So no server, including Apache ZooKeeper's, compares
    /// digests up to this transaction.
    package static func unknown(at zxid: Zxid) -> SnapshotDigest {
        SnapshotDigest(zxid: zxid, version: .max, digest: 0)
    }
}

/// The data after the body of a snapshot file; each part may be missing.
package struct SnapshotTrailer: Equatable, Sendable {
    /// The digest of the tree.
    package var digest: SnapshotDigest?
    /// The last transaction that was applied when the file was complete.
    package var lastZxid: Zxid?

    /// A trailer without any part.
    package static let none = SnapshotTrailer(digest: nil, lastZxid: nil)

    /// Makes a trailer of these parts.
    package init(digest: SnapshotDigest?, lastZxid: Zxid?) {
        self.digest = digest
        self.lastZxid = lastZxid
    }
}

/// The format of a snapshot file: a header, the body, and up to three parts, each followed by a
/// seal.
enum SnapshotFormat {
    /// "ZKSN".
    static let magic: Int32 = 0x5a4b_534e
    static let headerSize = 16
    /// The size of a seal: a checksum of everything before it, and the path `/`.
    static let sealSize = 13
    /// The last bytes of every complete file.
    static let sealEnd: [UInt8] = [0, 0, 0, 1, UInt8(ascii: "/")]
    static let lastZxidSize = 8
    /// The limit for a trailer: three seals, a digest (even in its old form) and a zxid are
    /// smaller.
    static let trailerSizeMax = 256

    static var header: [UInt8] {
        var writer = JuteWriter(capacity: headerSize)
        writer.writeInt32(magic)
        writer.writeInt32(2)
        writer.writeInt64(-1)
        return writer.copyBytes()
    }

    static let snappyMagic: [UInt8] = [0x82] + Array("SNAPPY\0".utf8)
}

/// Tests quickly whether a file can be a complete snapshot, from its end or its beginning.
package enum SnapshotProbe {
    /// Returns whether the file looks complete.
    ///
    /// Only reading it shows whether it is.
    package static func isPlausible(
        _ file: DataFile, in fileSystem: any FileSystem
    ) throws(StorageError) -> Bool {
        guard try fileSystem.exists(file.path) else { return false }
        let handle = try fileSystem.open(file.path, .read)
        let size = try handle.size()
        guard size >= 10 else { return false }
        switch SnapshotCompression(of: file.name) {
        case .gzip: return try handle.read(at: 0, count: 2) == [0x1f, 0x8b]
        case .snappy: return try handle.read(at: 0, count: 8) == SnapshotFormat.snappyMagic
        case nil: return try handle.read(at: size - 5, count: 5) == SnapshotFormat.sealEnd
        }
    }
}
