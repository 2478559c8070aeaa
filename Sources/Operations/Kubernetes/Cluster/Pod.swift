import AviaryRecords
import Configuration
import SystemCalls

/// A pod of a StatefulSet whose pods manage their ensemble; its ordinal plus one is its server's id.
package struct Pod: Equatable, Sendable {
    /// The name of the StatefulSet.
    package let set: String
    var id: ServerID
    /// What follows a pod's name in its member line: `SERVICE:2888:3888;2181`.
    private let address: String
    /// The mounted file with the administrator's `user:password`.
    var credentialFile: String?
    /// Whether a volume ends with its pod, so that the loss of all data is no accident.
    var hasTemporaryVolume = false

    /// The pod of this process; nil if the environment names no StatefulSet.
    package static let current: Pod? = {
        guard let set = ProcessEnvironment["AVIARY_STATEFUL_SET"], !set.isEmpty,
            var pod = Pod(
                named: OwnProcess.hostName, of: set,
                address: ProcessEnvironment["AVIARY_POD_ADDRESS"] ?? "\(set):2888:3888;2181")
        else { return nil }
        pod.credentialFile = ProcessEnvironment["AVIARY_CREDENTIAL"]
        pod.hasTemporaryVolume = ProcessEnvironment["AVIARY_TEMPORARY_VOLUMES"] == "true"
        return pod
    }()

    /// Returns nil if the name is that of no pod of the set.
    init?(named name: String, of set: String, address: String) {
        guard let id = Pod.id(of: name, in: set) else { return nil }
        (self.set, self.id, self.address) = (set, id, address)
    }

    static func id(of name: String, in set: String) -> ServerID? {
        let label = name.prefix { $0 != "." }
        guard label.hasPrefix(set + "-"), let ordinal = UInt8(label.dropFirst(set.count + 1))
        else { return nil }
        return ServerID(Int64(ordinal) + 1)
    }

    var name: String { name(of: id) }
    /// The headless service.
    var service: String { String(address.prefix { $0 != "." && $0 != ":" }) }
    /// The ConfigMap with the `ClusterRecord`.
    var recordName: String { "\(set)-ensemble" }
    /// The Secret for the administrator's password.
    var secretName: String { "\(set)-operator" }

    func name(of id: ServerID) -> String { "\(set)-\(id.rawValue - 1)" }

    func names(of ids: some Sequence<ServerID>) -> String {
        ids.sorted().map(name).joined(separator: ", ")
    }

    func host(of id: ServerID) -> String { String(line(of: id).prefix { $0 != ":" }) }

    /// Returns the value of `server.N` for a pod.
    func line(of id: ServerID) -> String { "\(name(of: id)).\(address)" }

    /// Returns a pod as a voting member; nil if AVIARY_POD_ADDRESS is wrong.
    func member(_ id: ServerID) -> Member? { try? Member(id: id, parsing: line(of: id)) }

    /// Returns the first `count` pods as members.
    ///
    /// `roles` can make some of them observers, or give them groups and weights.
    func members(_ count: Int, roles: Membership?) -> Membership {
        if let roles, roles.members.count == count { return roles }
        let ids = (0..<count).map { ServerID(Int64($0 + 1)) }
        return Membership(version: 0, members: ids.compactMap { roles?.member($0) ?? member($0) })
    }
}
