package import AviaryRecords

/// The paths of a quota's two znodes.
///
/// For a path P they are `/zookeeper/quota` P `/zookeeper_limits` and `/zookeeper/quota` P
/// `/zookeeper_stats`.
package enum QuotaPaths {
    static let top: Path = "/zookeeper/quota"
    private static let limitsName = Array("/zookeeper_limits".utf8)
    private static let usageName = Array("/zookeeper_stats".utf8)

    /// Returns the path of the znode with the limits of `path`.
    package static func limits(of path: Path) -> Path { joined(path, limitsName) }

    /// Returns the path of the znode with the usage of `path`.
    package static func usage(of path: Path) -> Path { joined(path, usageName) }

    private static func joined(_ path: Path, _ name: [UInt8]) -> Path {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(top.bytes.count + path.bytes.count + name.count)
        bytes += top.bytes
        bytes += path.bytes
        bytes += name
        return Path(bytes)
    }

    /// The kind of a quota's znode, with the path that the quota applies to.
    enum Kind: Equatable {
        case limits(of: Path)
        case usage(of: Path)
    }

    /// Returns the kind of a quota's znode; nil for all other paths, which a few bytes usually
    /// reveal.
    static func kind(of path: Path) -> Kind? {
        let bytes = path.bytes
        guard bytes.count > top.bytes.count, bytes[1] == UInt8(ascii: "z"),
            bytes[top.bytes.count] == UInt8(ascii: "/"), bytes.starts(with: top.bytes)
        else { return nil }
        // A quota on `/` would leave no path between the two parts. Such quotas do not exist.
        if let target = middle(of: bytes, before: limitsName) { return .limits(of: target) }
        if let target = middle(of: bytes, before: usageName) { return .usage(of: target) }
        return nil
    }

    private static func middle(of bytes: [UInt8], before name: [UInt8]) -> Path? {
        let end = bytes.count - name.count
        guard end > top.bytes.count, bytes[end...].elementsEqual(name) else { return nil }
        return Path(Array(bytes[top.bytes.count..<end]))
    }
}
