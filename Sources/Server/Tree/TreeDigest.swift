// The digest of the tree, version 2: the sum of one CRC-32 for each znode, so that a change only
// costs the znodes that it touches. Servers compare the digest after each transaction to detect
// differences.

import AviaryJute
package import AviaryRecords

/// Computes the digest of a znode.
package enum TreeDigest {
    /// Returns the part of the tree's digest that comes from this znode.
    ///
    /// It is 0 below `/zookeeper`, because the content there may differ between servers, such as
    /// the usage of quotas.
    package static func node(path: Path, data: [UInt8]?, stat: StatPersisted) -> UInt64 {
        ContentDigest(path: path, data: data).withStat(stat)
    }

    /// Returns whether the znode at `path` is part of the digest: not if it is below `/zookeeper`.
    ///
    /// Each write asks this, so the first eight bytes are compared at once.
    @inline(__always)
    static func includes(_ path: RawSpan) -> Bool {
        guard path.byteCount >= 11 else { return true }
        // Eleven bytes are within bounds.
        let start = unsafe path.unsafeLoadUnaligned(as: UInt64.self)
        return UInt64(bigEndian: start) != 0x2f7a_6f6f_6b65_6570  // "/zookeep"
            || path.byte(at: 8) != UInt8(ascii: "e") || path.byte(at: 9) != UInt8(ascii: "r")
            || path.byte(at: 10) != UInt8(ascii: "/")
    }

    /// Returns the state of the CRC after path and data; the root has an empty path here.
    static func checksumPrefix(path: RawSpan, data: RawSpan?) -> UInt32 {
        var checksum = Checksum()
        if path.byteCount > 1 { checksum.update(path) }
        if let data { checksum.update(data) }
        return checksum.state
    }

    /// Returns the CRC of a znode, from the state after its path and data.
    static func checksum(prefix: UInt32, stat: StatPersisted) -> UInt32 {
        var checksum = Checksum(continuing: prefix)
        checksum.update(stat.czxid.rawValue)
        checksum.update(stat.mzxid.rawValue)
        checksum.update(stat.pzxid.rawValue)
        checksum.update(stat.ctime)
        checksum.update(stat.mtime)
        checksum.update(stat.version)
        checksum.update(stat.cversion)
        checksum.update(stat.aversion)
        checksum.update(stat.ephemeralOwner)
        return checksum.value
    }
}

/// The part of a znode's digest that comes from its path and data.
///
/// It is stored, so that the data is not read again when only the stat changes, as it does in a
/// parent with every new child.
package struct ContentDigest: Equatable, Sendable {
    /// The state of the CRC; nil if the znode is not part of the digest.
    let prefix: UInt32?

    init(prefix: UInt32?) { self.prefix = prefix }

    /// Computes the part of a path and its data.
    package init(path: Path, data: [UInt8]?) {
        let bytes = path.bytes.rawSpan
        self.prefix =
            TreeDigest.includes(bytes)
            ? TreeDigest.checksumPrefix(path: bytes, data: data?.rawSpan) : nil
    }

    /// Returns the part of the tree's digest that comes from this znode with `stat`.
    package func withStat(_ stat: StatPersisted) -> UInt64 {
        guard let prefix else { return 0 }
        return UInt64(TreeDigest.checksum(prefix: prefix, stat: stat))
    }
}
