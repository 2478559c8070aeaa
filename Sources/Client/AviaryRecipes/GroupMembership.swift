public import AviaryClient
import AviaryJute
import AviaryRecipeMachines
public import AviaryRecords

/// With which other library a group is shared.
///
/// The libraries keep the names of members at different places, and ignore each other's members.
@nonexhaustive
public enum GroupNames: Equatable, Sendable {
    /// Curator's `GroupMember`: the znode of a member has its name.
    case curator
    /// Kazoo's `Party`: the data of the znode is the name, so a member has no other data.
    ///
    /// Several members can have the same name.
    case kazoo

    /// The end of the names of kazoo's znodes.
    fileprivate static let kazooMark = "__party__"
}

/// A group of clients, of which each knows the others.
///
/// Each member is an ephemeral znode.
public struct GroupMembership: Sendable {
    /// A client in the group.
    public struct Member: Equatable, Sendable {
        /// The name of the member.
        public let name: String
        /// What the member says about itself.
        public let data: [UInt8]
    }

    private let client: ZooKeeperClient
    private let path: Path
    private let names: GroupNames
    private let acl: [ACL]

    /// Describes a group at `path`, with the names of Curator; this sends no request.
    public init(_ client: ZooKeeperClient, _ path: Path, acl: [ACL] = ACL.open) {
        self.init(client, path, names: .curator, acl: acl)
    }

    /// Describes the group at `path`; this sends no request.
    public init(
        _ client: ZooKeeperClient, _ path: Path, names: GroupNames, acl: [ACL] = ACL.open
    ) {
        self.client = client
        self.path = path
        self.names = names
        self.acl = acl
    }

    /// Becomes a member, until `Presence.leave()` or the end of the session.
    ///
    /// No other member has the same name. If a former session of this member has not ended, the call
    /// waits for its end. A name cannot contain `/`. With the names of kazoo, all names are possible, and
    /// `data` must be empty.
    @discardableResult
    public func join(as name: String, data: [UInt8] = []) async throws(RecipeError) -> Presence {
        guard names == .kazoo else {
            return try await Presence.begin(client, try path.child(name), data: data, acl: acl)
        }
        guard data.isEmpty else { throw RecipeError(.refused(.badArguments), path) }
        let znode = try path.child(RandomID.next() + GroupNames.kazooMark)
        // Kazoo creates a missing folder only at its first call, so the folder must stay.
        return try await Presence.begin(
            client, znode, data: Array(name.utf8), acl: acl, folderKind: .persistent)
    }

    /// The members in the order of their names, now and after each change.
    public var members: ChangeSequence<[Member]> {
        ChangeSequence(client, path, depthMax: 1) { [path, names] znodes in
            let members = znodes.keys.sorted().filter { $0 != path }
            guard names == .kazoo else {
                return members.map {
                    Member(name: $0.name.description, data: znodes[$0]?.data ?? [])
                }
            }
            return members.filter { $0.name.description.contains(GroupNames.kazooMark) }
                .map { String(decoding: znodes[$0]?.data ?? [], as: UTF8.self) }
                .sorted().map { Member(name: $0, data: []) }
        }
    }
}

extension Path {
    /// Returns the path of a child.
    ///
    /// Throws `refused(.badArguments)` if no znode can have this name.
    func child(_ name: String) throws(RecipeError) -> Path {
        let child = appending(ByteString(name))
        guard child.isValid, !name.utf8.contains(UInt8(ascii: "/")) else {
            throw RecipeError(.refused(.badArguments), child)
        }
        return child
    }
}

/// A znode that shows that this client is there.
///
/// If another client deletes the znode, this client creates it again. The znode also stays when the
/// program no longer refers to this object.
public final class Presence: Sendable {
    /// The znode.
    public let path: Path
    private let driver: RecipeDriver<PresenceMachine>
    private let end = Once<RecipeError?>()

    private init(_ path: Path, _ driver: RecipeDriver<PresenceMachine>) {
        self.path = path
        self.driver = driver
    }

    static func begin(
        _ client: ZooKeeperClient, _ path: Path, data: [UInt8], acl: [ACL],
        folderKind: ZnodeKind = .container
    ) async throws(RecipeError) -> Presence {
        let driver = RecipeDriver<PresenceMachine>(client)
        let presence = Presence(path, driver)
        let start = Once<RecipeError?>()
        let machine = PresenceMachine(path: path, data: data, acl: acl, folderKind: folderKind)
        driver.start(machine) { report in
            switch report {
            case .present: start.set(nil)
            case .left: presence.end.set(nil)
            case .ended(let reason):
                let error = RecipeError(ending: reason, path)
                start.set(error)
                presence.end.set(error)
            }
        }
        guard let result = await start.wait(), !Task.isCancelled else {
            driver.tell(.leave)
            throw RecipeError(.cancelled, path)
        }
        if let error = result { throw error }
        return presence
    }

    /// Replaces the data of the znode.
    public func update(_ data: [UInt8]) { driver.tell(.update(data)) }

    /// Deletes the znode, and waits until the ensemble has confirmed this or the session has ended.
    public func leave() async {
        driver.tell(.leave)
        _ = await end.wait()
    }

    /// Waits for the end of the presence.
    ///
    /// Returns its reason, or nil if this client has left or the waiting task was cancelled.
    public func waitForLoss() async -> RecipeError? { await end.wait() ?? nil }
}
