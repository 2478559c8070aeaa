import AviaryJute
package import AviaryRecords

/// The state of one server as observed at a moment.
package struct ObservedServer: Equatable, Sendable {
    /// What a server's own files say about its membership.
    package enum Files: Equatable, Sendable {
        /// The server has no files.
        case none
        /// The files are for joining: the server is an observer in a configuration of its own.
        case joiner
        /// The files name a configuration that contains the server.
        case member
        /// The files name a configuration without the server, so it cannot start.
        case former
    }

    /// The role of a server that serves clients.
    package enum Mode: String, Equatable, Sendable {
        case leader, follower, observer
    }
    package var id: ServerID
    /// Whether the process runs.
    package var isRunning: Bool
    /// The role; nil if the server does not serve clients.
    package var mode: Mode?
    /// The number of transactions that the server is behind the leader; nil if unknown.
    package var lag: Int?
    /// Whether the server serves clients and is up to date with the leader.
    package var isSynced: Bool
    /// What the server's files say about its membership.
    package var files: Files
    /// Whether the server runs with the desired settings and binary.
    package var isCurrent: Bool
    /// The differences between the running settings and the desired ones.
    package var pending: [SettingChange] = []
    /// Whether the server can take these without a restart.
    package var canReload = false
    /// The connections of applications; nil if the server does not count them.
    package var connections: Int?
    /// How many of them it has dropped at changes of leader, since its start.
    package var droppedConnections: Int?
    /// Whether it refuses moving sessions when the launcher says that it restarts soon.
    package var steersClients = false
    /// Whether a signal has paused the process; `aviary resume` lets it continue.
    package var isPaused = false
    /// Whether another tool has started the server.
    ///
    /// As soon as such a server may be stopped, the change is done with it.
    package var isElsewhere = false

    /// Whether the host does not answer, so that nothing can tell if the server runs.
    package var isUnreachable = false

    /// Whether an operator stopped the server on purpose.
    package var isStoppedOnPurpose = false

    /// The zoo.cfg key for the digest of the operator's credential.
    package static let operatorDigestKey = "DigestAuthenticationProvider.superDigest"

    /// The zoo.cfg key by which that credential is enough, whatever logins a server requires.
    package static let admissionKey = "aviary.admitSuperUser"

    /// Whether the server does not know the digest of the operator's credential yet.
    package var isOperatorUnknown: Bool {
        pending.contains { $0.key == ObservedServer.operatorDigestKey && $0.new != nil }
    }

    /// Whether a restart changes the logins that the server accepts or requires.
    package var changesLogins: Bool {
        pending.contains {
            $0.key.lowercased().contains("auth") || $0.key == ObservedServer.admissionKey
        }
    }
    package init(
        id: ServerID, isRunning: Bool, mode: Mode? = nil, lag: Int? = nil, isSynced: Bool = false,
        files: Files, isCurrent: Bool = true
    ) {
        self.id = id
        self.isRunning = isRunning
        self.mode = mode
        self.lag = lag
        self.isSynced = isSynced
        self.files = files
        self.isCurrent = isCurrent
    }
}

/// The observed state before a step: the committed configuration and the servers.
package struct EnsembleView: Equatable, Sendable {
    /// The reason why the launcher can neither write nor change the members.
    package enum Lockout: Equatable, Sendable {
        /// The servers require a login that the launcher does not have.
        case loginRefused
        /// The servers have a leader, but have granted no session for some seconds.
        case noSession
    }

    /// Nil while the launcher has a session, or may get one soon.
    package var lockout: Lockout?
    /// The committed configuration, the only truth about the members; nil if no server can report
    /// it.
    package var committed: Membership?
    /// All servers that have files or a process, members or not, ascending by id.
    package var servers: [ObservedServer]
    /// The version of the configuration that is certainly active: a later write was acknowledged.
    package var confirmedVersion: Int64?
    package init(
        committed: Membership?, servers: [ObservedServer], confirmedVersion: Int64? = nil
    ) {
        self.committed = committed
        self.servers = servers.sorted { $0.id < $1.id }
        self.confirmedVersion = confirmedVersion
    }

    /// Returns the observed state of the server with this id.
    package func server(_ id: ServerID) -> ObservedServer? { servers.first { $0.id == id } }

    /// The server that leads.
    package var leader: ServerID? { servers.first { $0.mode == .leader }?.id }

    /// The servers that are up to date with the leader, including the leader.
    package var synced: Set<ServerID> { Set(servers.filter(\.isSynced).map(\.id)) }

    /// Whether a step changes the ensemble, and not only brings a member back, waits or tidies up.
    package func isChange(_ step: ChangeStep) -> Bool {
        switch step {
        case .startJoiner(let id): committed?.member(id) == nil
        case .add, .change, .remove, .replaceAll, .restart, .reload, .handOver: true
        case .awaitQuorum, .start, .awaitSync, .confirm, .stop, .retire: false
        }
    }

    package func isRunning(_ id: ServerID) -> Bool { server(id)?.isRunning ?? false }
    package func isSynced(_ id: ServerID) -> Bool { server(id)?.isSynced ?? false }

    /// Returns the changed settings that make a step necessary, if the step itself does not show
    /// them.
    package func reasons(for step: ChangeStep) -> [SettingChange] {
        switch step {
        case .restart(let id), .reload(let id): server(id)?.pending ?? []
        case .change(let member): committed?.member(member.id)?.differences(to: member) ?? []
        default: []
        }
    }

    /// Changes the state of a server, and adds the server if it is not known yet.
    package mutating func update(_ id: ServerID, _ change: (inout ObservedServer) -> Void) {
        if let place = servers.firstIndex(where: { $0.id == id }) {
            change(&servers[place])
            return
        }
        var server = ObservedServer(id: id, isRunning: false, files: .none)
        change(&server)
        servers.append(server)
        servers.sort { $0.id < $1.id }
    }
}

extension Member {
    /// Returns the differences in role and addresses.
    fileprivate func differences(to new: Member) -> [SettingChange] {
        func port(_ name: String, _ old: Endpoint?, _ new: Endpoint?) -> [SettingChange] {
            func text(_ endpoint: Endpoint?) -> String? { endpoint.map { "\($0.port)" } }
            let isSameHost = old?.host == new?.host || old == nil || new == nil
            if isSameHost { return [SettingChange("\(name) port", text(old), text(new))] }
            return [SettingChange(name, old?.description, new?.description)]
        }
        let all =
            [SettingChange("role", "\(role)", "\(new.role)")]
            + port("client", client, new.client) + port("quorum", quorum, new.quorum)
            + port("election", election, new.election)
        return all.filter { $0.old != $0.new }
    }
}

/// The desired state, in the format of the committed configuration.
package struct ChangeGoal: Equatable, Sendable {
    /// The members that the spec describes; the version has no meaning.
    package var members: Membership
    /// Allows steps that interrupt service for clients, because the ensemble has too few
    /// participants.
    package var isOutageAccepted: Bool
    /// Members that are away, and for which the change does not wait.
    package var absent: Set<ServerID> = []
    /// Whether `scale` can add servers; on other hosts only a spec can.
    package var canScale = true
    /// Lets another server lead before the leader restarts, if the servers support that.
    package var handsOver = true
    /// The client ports of new servers until the ports in `members` are free.
    package var interimClientPorts: [ServerID: UInt16] = [:]
    /// The changes that follow the present one, each with a rolling restart of its own.
    package var laterRounds: [SettingChange] = []
    package init(members: Membership, isOutageAccepted: Bool = false) {
        self.members = members
        self.isOutageAccepted = isOutageAccepted
    }

    /// Whether the change keeps this server stopped.
    package func leaves(_ server: ObservedServer) -> Bool {
        server.isStoppedOnPurpose && !server.isRunning || absent.contains(server.id)
    }

    /// Returns the goal with the client addresses of the committed members.
    ///
    /// A spec says at which port a server listens for clients. It does not say at which address of
    /// the host, so a difference there is no reason for a change. The same is true for the port
    /// for TLS: a spec has that port for the server's own zoo.cfg.
    ///
    /// Curator dials only the members that have a client address. So all have one, or none.
    package func adoptingClientHosts(of committed: Membership) -> ChangeGoal {
        var goal = self
        let hasNone = committed.members.allSatisfy { $0.client == nil && $0.secureClient == nil }
        for place in goal.members.members.indices {
            if hasNone { goal.members.members[place].client = nil }
            guard let member = committed.member(goal.members.members[place].id) else { continue }
            goal.members.members[place].secureClient = member.secureClient
            let wanted = goal.members.members[place]
            guard let client = member.client else {
                if member.secureClient != nil { goal.members.members[place].client = nil }
                continue
            }
            guard wanted.client?.host == "0.0.0.0", wanted.client?.port == client.port
            else { continue }
            goal.members.members[place].client = client
        }
        return goal
    }
}
