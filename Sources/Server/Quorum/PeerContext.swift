import AviaryJute
import AviaryMutants
import AviaryRecords

/// The state that all machines of one peer share.
///
/// One machine at a time changes it and adds effects.
struct PeerContext {
    var settings: QuorumSettings
    /// Checks that a leader's proposal is a transaction that a restart can read back from the log.
    let isReadable: ProposalCheck
    var history: History
    /// The configuration in force; its version never decreases.
    var committed: Membership
    /// The addresses of this server's election port, also while it is not a member.
    var ownElection: [Endpoint]
    /// The newest known configuration: the one in force, or a proposed one that is not in force
    /// yet.
    var lastSeen: Membership
    /// A proposed configuration that other servers have reported and our log does not contain; see
    /// Election/ReportedMembership.swift.
    var reported: Membership?
    /// The versions under which other servers know the fixed members of this one.
    var versionsOfSameMembers: [ServerID: Int64] = [:]
    /// The fixed member lists of other servers.
    var lists = MemberLists()
    var effects = EffectList()
    /// The role that the replica was told last.
    private(set) var role = QuorumRole.looking
    /// The time of the event that is being handled, in monotonic milliseconds.
    var now: Int64 = 0 { didSet { effects.trail.now = now } }

    /// The earliest time to dial a leader again, after a leader has turned us away or sent
    /// something unusable.
    var dialsFrom: Int64 = 0

    /// Which address to dial next, for servers with several addresses.
    var addressTurns: [ServerID: Int] = [:]

    /// How often an observer master was dialed; this rotates the choice among them.
    var masterDialCount: UInt = 0

    /// The servers that are known to read signs of life; see Broadcast/Leader+SignsOfLife.swift.
    var signReaders: Set<ServerID> = []
    /// The memory limits that learners have told this server, also if they are down now.
    var memoryLimits: [ServerID: Int] = [:]
    /// This server's own memory; nil until the driver has measured it.
    var memory: MemoryReport?
    var silences = SilenceHistory()
    var lostLeader: LostLeader?
    /// What the last leader has said with UPTODATE: see `QuorumSettings.resolvesExtendedWrites`.
    var leaderResolvesExtendedWrites = false
    /// Nil if the last leader does not log the moves of sessions.
    var loggedMoves: LoggedMoves?
    /// While this server holds client connections: the epoch in which it has served them last.
    var heldEpoch: Epoch?
    /// The zxid at which an administrator has last restored a snapshot on this server.
    var restoredAt: Zxid?
    /// What the last leader's first order has proved about this server's history.
    var historyProof = HistoryProof.unknown
    /// What this server knows about its own disk, process and links.
    var health = Health()
    /// What has happened since this server last served.
    var outage = Outage()
    /// Set only in scenarios and simulations.
    var trial: RuleTrial?

    /// The founding on disk; see PeerContext+Founding.swift.
    var founding: Founding?
    /// Whether this server, as the first leader, may give the founding a number.
    var mayNumberFounding = true
    /// Servers of other ensembles, or from before a recovery, that were already reported in the log.
    private var strangers: Set<ServerID> = []
    /// Voters that have voted for their data from before a recovery, on their present link.
    var formerVoters: Set<ServerID> = []
    /// The most servers in `strangers`, whose ids come from the network.
    private static let strangerCountMax = 512

    private var lastLink: UInt64 = 0

    init(
        settings: QuorumSettings, history: History, membership: Membership,
        lastSeen: Membership?, isReadable: @escaping ProposalCheck
    ) {
        self.settings = settings
        self.founding = settings.founding
        self.isReadable = isReadable
        self.history = history
        self.committed = membership
        self.lastSeen = membership
        self.ownElection = membership.member(settings.myID)?.electionEndpoints ?? []
        self.effects.trail = PacketTrail(countMax: settings.trackedPacketsMax)
        // A configuration that is not in our log was never acknowledged by this server, so no other
        // server must have it. The exception is one that a later leader has offered with NEWLEADER:
        // Apache ZooKeeper's leader completes a change that only its `.dynamic.next` has.
        if let lastSeen, settings.reconfigEnabled, lastSeen.version > membership.version,
            Zxid(lastSeen.version) <= history.lastLogged
                || Zxid(lastSeen.version).epoch < history.currentEpoch
        {
            self.lastSeen = lastSeen
        } else if let lastSeen, settings.reconfigEnabled, lastSeen != membership {
            // Overwrite the file of this configuration. Otherwise the log would seem to contain it
            // as soon as it has grown past that version.
            effects.addLocal(.membershipProposed(membership))
        }
    }

    /// Returns a number for a new connection, on either port and in either direction.
    mutating func newLink() -> LinkID {
        lastLink += 1
        return LinkID(lastLink)
    }

    /// Tells the replica its new role.
    mutating func change(to role: QuorumRole) {
        if role == self.role { return }
        self.role = role
        effects.addLocal(.roleChanged(role))
    }

    /// Logs at info level.
    mutating func note(_ text: String) { effects.note(text, isWarning: false) }

    /// Logs a warning that the operator may have to act on.
    mutating func warn(_ text: String) { effects.note(text, isWarning: true) }

    /// Returns whether a server belongs to another ensemble.
    ///
    /// Warns once per server.
    mutating func isForeign(_ ensemble: ByteString?, _ server: ServerID) -> Bool {
        let founding = ensemble.flatMap { Founding($0.bytes) }
        guard let own = settings.ensemble else { return isOfOtherFounding(founding, server) }
        guard let ensemble, founding == nil, ensemble != own else { return false }
        if isNewStranger(server) {
            warn(
                "Server \(server) belongs to the ensemble \(ensemble), and this server to \(own):"
                    + " it is ignored. Check the server.\(server) line and the ports in the"
                    + " configuration")
        }
        return true
    }

    /// Notes a server that is ignored, and returns whether the log should report it.
    mutating func isNewStranger(_ server: ServerID) -> Bool {
        strangers.count < PeerContext.strangerCountMax && strangers.insert(server).inserted
    }

    /// The limit for discovery and for synchronization, each, in milliseconds.
    var initTime: Int64 { times.initLimit }
    /// The silence, in milliseconds, after which a peer counts as lost.
    var syncTime: Int64 { times.syncLimit }

    /// Returns whether `servers` are a quorum of the configuration in force and of a proposed one.
    ///
    /// While fixed lists differ, they must be a quorum of those too; see `MemberLists`.
    func isQuorum(_ servers: some Collection<ServerID>) -> Bool {
        if Mutant.changeByNewQuorum.isOn { return isQuorum(servers, of: lastSeen) }
        guard isQuorum(servers, of: committed), isQuorumOfOtherLists(servers) else { return false }
        if Mutant.changeByOldQuorum.isOn { return true }
        return lastSeen.version <= committed.version || isQuorum(servers, of: lastSeen)
    }

    /// Returns whether `servers` are a quorum of `membership`.
    func isQuorum(_ servers: some Collection<ServerID>, of membership: Membership) -> Bool {
        QuorumSystem(membership).contains(servers)
    }

    /// Returns the voters other than the leader, with the port where they serve observers.
    func observerMasters(except leader: ServerID) -> [(id: ServerID, place: Endpoint)] {
        guard let port = settings.observerMasterPort else { return [] }
        return committed.members.filter { $0.role == .participant && $0.id != leader }
            .sorted { $0.id < $1.id }
            .flatMap { member in
                member.quorumEndpoints.map { (member.id, Endpoint(host: $0.host, port: port)) }
            }
    }

    /// Returns the addresses of a server's quorum port, from the configuration in force or else
    /// from the newest.
    func quorumEndpoints(of server: ServerID) -> [Endpoint] {
        member(server)?.quorumEndpoints ?? []
    }
}
