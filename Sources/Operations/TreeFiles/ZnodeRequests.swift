package import AviaryClient
internal import AviaryJute
internal import AviaryRecords
import Messages

/// A znode as the ensemble has it.
struct ZnodeFound: Sendable {
    var data: [UInt8]?
    var acl: [ACL]
    var stat: Stat
    var children: [ByteString]

    /// Whether the znode belongs to a session, and ends with it.
    var isEphemeral: Bool { stat.ephemeralOwner != 0 }

    /// Throws if the server has hidden a part of the ACL from this client.
    func requireACL(of path: Path) throws {
        guard acl.isMasked else { return }
        throw LauncherError(
            "the hashes in the ACL of \(path) are hidden from you, because you may not change that "
                + "ACL. Name a user who may: --credential FILE")
    }
}

/// Requests about many znodes, which continue after the loss of a server.
package struct ZnodeRequests: Sendable {
    let client: ZooKeeperClient
    private let chroot: Chroot

    /// How many znodes are asked for at once.
    static let countAtOnce = 32
    /// How often a request is sent.
    ///
    /// One that is too large for the servers ends each connection.
    static let attemptsMax = 10
    /// The servers' own znodes, which an export leaves out and an import leaves alone.
    private static let system: Path = "/zookeeper"

    /// Sends the requests through `client`, whose paths are relative to `chroot`.
    package init(_ client: ZooKeeperClient, chroot: Chroot) {
        self.client = client
        self.chroot = chroot
    }

    /// Performs a step that may be repeated, and repeats it after the loss of the connection.
    func repeating<Value: Sendable>(
        _ step: @Sendable () async throws -> Value
    ) async throws -> Value {
        for _ in 1..<ZnodeRequests.attemptsMax {
            do {
                return try await step()
            } catch let error as ZooKeeperError where error.code == .connectionLoss {
                try await client.waitUntilConnected(patience: .seconds(30), isPersistent: true)
            }
        }
        return try await step()
    }

    /// Returns a znode, without the servers' own children; nil if there is none.
    func find(_ path: Path) async throws -> ZnodeFound? {
        do {
            async let data = client.getData(path)
            async let acl = client.getACL(path)
            async let children = client.getChildren(path)
            let (found, access, names) = try await (data, acl, children)
            return ZnodeFound(
                data: found.data, acl: access.acl, stat: found.stat,
                children: names.children.filter { !isSystem(path.appending($0)) }.sorted())
        } catch let error as ZooKeeperError where error.code == .noNode {
            return nil
        }
    }

    /// Whether the znode belongs to the servers.
    func isSystem(_ path: Path) -> Bool { chroot.absolute(path) == ZnodeRequests.system }

    /// Performs the same for all items at once, and returns the results in the order of the items.
    static func atOnce<Item: Sendable, Value: Sendable>(
        _ items: [Item], _ perform: @escaping @Sendable (Item) async throws -> Value
    ) async throws -> [Value] {
        try await withThrowingTaskGroup(of: (Int, Value).self) { group in
            for (place, item) in items.enumerated() {
                group.addTask { (place, try await perform(item)) }
            }
            var values: [Value?] = items.map { _ in nil }
            for try await (place, value) in group { values[place] = value }
            return values.compactMap(\.self)
        }
    }
}
