// Servers that another tool starts and stops: Apache ZooKeeper's, or Aviary's under another
// supervisor.

internal import AviaryClient
internal import AviaryRecords
import Configuration
internal import EnsemblePlan
internal import Ensembles
import Messages
import Reconciler
internal import ServerHosts
internal import ServerProbes
internal import Specs
import SystemCalls

/// An ensemble in which the launcher changes only the members.
///
/// The launcher only knows whether a server answers. If a joining server does not answer, the
/// launcher prints how to start it, and waits. The operator stops a server that has left. In a roll
/// the members stay the same, and a command or the operator restarts the servers.
final class ExternalRuntime: ChangeRuntime, EnsembleStore {
    let access: EnsembleAccess
    /// Whether every participant reports that it is an Aviary server.
    private(set) var canHandOver = false
    private let desired: EnsembleSpec
    private let goal: Membership
    private let roll: ExternalRoll?
    private let specFile: String
    private let tell: (Message) -> Void
    /// Joining servers that the launcher has asked the operator to start.
    private var asked: Set<ServerID> = []
    /// Servers with a new address that have shown their id, or cannot.
    private var checked: Set<ServerID> = []
    /// Since when a server of a roll has not answered, and whether the operator was told.
    private var silent: [ServerID: (since: Double, isSaid: Bool)] = [:]
    /// All members that were observed so far, with their addresses.
    private var known: [ServerID: Member] = [:]
    /// Servers that have left; as far as the launcher knows, they may be stopped.
    private var released: Set<ServerID> = []
    private var isApplying = false
    private var hasCheckedRights = false

    init(
        _ desired: EnsembleSpec, _ credential: OperatorCredential?,
        rolling roll: ExternalRoll? = nil, spec specFile: String = "SPEC",
        tell: @escaping (Message) -> Void
    ) throws {
        self.desired = desired
        self.roll = roll
        self.specFile = specFile
        self.tell = tell
        goal = try desired.membership()
        let doors = roll?.doors.values.map { ServerAddress(host: $0.host, port: $0.port) } ?? []
        let addresses =
            doors.isEmpty
            ? try ConnectString(of: desired.servers, in: desired) : ConnectString(servers: doors)
        access = EnsembleAccess(addresses, credential, of: nil)
    }

    // The launcher keeps nothing about these servers, and the spec lists all members that stay.
    var ensembleStore: any EnsembleStore { self }
    func saveDesired() {}
    func dropDesired() {}
    func strangers(in committed: Membership) -> [ServerID] { [] }

    func begin() throws {
        isApplying = true
        try roll?.begin()
    }
    func end() { roll?.end() }
    func finish() throws { roll?.finish() }

    func watchLead(_ note: @escaping @Sendable () -> Void) -> LeadWatch? {
        guard roll?.product == .aviary else { return nil }
        return LeadWatch(goal.members.map { place(of: $0) }, note)
    }

    func observe(committed: Membership?) -> EnsembleView {
        var all = Dictionary(uniqueKeysWithValues: goal.members.map { ($0.id, $0) })
        for member in committed?.members ?? [] {
            all[member.id] = member
            known[member.id] = member
            released.remove(member.id)
        }
        // Keep observing a server that leaves until it may be stopped.
        for (id, member) in known where all[id] == nil && !released.contains(id) {
            all[id] = member
        }
        let members = all.values.sorted { $0.id < $1.id }
        let places = members.map { place(of: $0) }
        let summaries = ProbeAddress.summaries(places)
        canHandOver = zip(members, summaries).allSatisfy { member, summary in
            committed?.isVoter(member.id) != true || summary.product == .aviary
        }
        for (member, summary) in zip(members, summaries) {
            roll?.observed(member.id, summary.product)
            if roll != nil { watch(member, isSilent: summary.version == nil) }
        }
        var view = EnsembleView(
            committed: committed,
            servers: zip(members, summaries).map { member, summary in
                let mode = ObservedServer.Mode(summary)
                // A member that does not answer may still run, so the change waits for it.
                let isMember = committed.map { $0.member(member.id) != nil } ?? true
                let hasLeft = !isMember && goal.member(member.id) == nil
                var server = ObservedServer(
                    id: member.id, isRunning: isMember || hasLeft || mode != nil, mode: mode,
                    files: isMember ? .member : hasLeft ? .former : .joiner,
                    isCurrent: roll.map { !$0.left.contains(member.id.number) } ?? true)
                server.isElsewhere = true
                if let roll, !server.isCurrent {
                    server.pending = roll.pending(member.id, running: summary.productText)
                }
                return server
            })
        view.judge(places, summaries)
        return view
    }

    /// Tells the operator about a server that has not answered for some seconds.
    private func watch(_ member: Member, isSilent: Bool) {
        guard isSilent else {
            silent[member.id] = nil
            return
        }
        let now = MonotonicClock.seconds()
        guard let (since, isSaid) = silent[member.id] else {
            silent[member.id] = (now, false)
            return
        }
        guard !isSaid, now - since > 10 else { return }
        silent[member.id] = (since, true)
        tell(
            "server \(member.id) does not answer at \(place(of: member).text). Start it: the change "
                ++ "goes on when it has all data")
    }

    /// Returns the address at which a server is asked.
    ///
    /// A static configuration may leave the client port to the zoo.cfg of each server. Then the
    /// port of the spec is used.
    private func place(of member: Member) -> ProbeAddress {
        if let door = roll?.doors[member.id.number] { return door }
        var member = member
        let desired = goal.member(member.id)
        member.client = member.client ?? desired?.client
        // A server's own configuration may have a wildcard there.
        if member.quorum.isWildcard, let desired { member.quorum.host = desired.quorum.host }
        return ProbeAddress(member)
    }

    func record(_ view: EnsembleView) throws {
        try roll?.checkProducts()
        if roll != nil, let committed = view.committed { try checkMembers(committed) }
    }

    /// A roll is about every server.
    var mayLeaveBehind: Bool { roll == nil }

    func obstacle(_ view: EnsembleView) async -> ChangePlan.Obstacle? {
        if roll == nil, !hasCheckedRights, let committed = view.committed,
            let obstacle = await obstacle(toChanging: committed)
        {
            return obstacle
        }
        return wrongID(view)
    }

    /// Asks the leader whether it would change the members, before anybody starts a server for that.
    private func obstacle(toChanging committed: Membership) async -> ChangePlan.Obstacle? {
        var wanted = ChangeGoal(members: goal).adoptingClientHosts(of: committed).members
        wanted.version = committed.version
        guard wanted != committed else { return nil }
        hasCheckedRights = true
        for member in wanted.members
        where member.client == nil && committed.member(member.id) == nil {
            tell(
                "server \(member.id) needs clientPort=\(place(of: member).port) in its zoo.cfg, because the members have no client addresses"
            )
        }
        let session = EnsembleSession(access)
        let code = await session.refusalOfChanges()
        await session.close()
        guard let code else { return nil }
        let reason = refused(code, .confirm).description
        if code == .noAuth, access.credential == nil, !isApplying {
            tell("Note for apply: \(reason)")
            return nil
        }
        let advice: Message =
            code == .noAuth
            ? "Repeat your command with that file"
            : "\(run: .roll, specFile), after you have set reconfigEnabled=true in each zoo.cfg"
        return ChangePlan.Obstacle(reason: reason, advice: advice)
    }

    /// Lets each joining server show its id.
    private func wrongID(_ view: EnsembleView) -> ChangePlan.Obstacle? {
        for member in goal.members where roll == nil && view.server(member.id)?.mode != nil {
            let present = view.committed?.member(member.id)
            let isMoving = present?.quorum != member.quorum || present?.election != member.election
            guard isMoving, !checked.contains(member.id) else { continue }
            let place = place(of: present ?? member)
            let shown = PropertiesFile(ProbeAddress.ask("conf", [place])[0] ?? "")["serverId"]?
                .value
            if let shown, shown != "\(member.id)" {
                return ChangePlan.Obstacle(
                    reason: "the server at \(place.text) has the id \(shown), not \(member.id)",
                    advice: "Correct its myid, and repeat your command")
            }
            checked.insert(member.id)
            tell(
                "aviary cannot check \(shown == nil ? "the id of server \(member.id), nor " : "")that the "
                    ++ "others reach server \(member.id) at the ports \(Int(member.quorum.port)) and \(Int(member.election.port))"
            )
        }
        return nil
    }

    /// A roll keeps the members as they are.
    func adapted(_ goal: ChangeGoal, to view: EnsembleView) -> ChangeGoal {
        var goal = goal
        // On the way back, the other voters are Apache ZooKeeper's before the leader restarts.
        goal.handsOver =
            goal.handsOver && canHandOver && roll?.product != .apache && roll?.handsOver != false
        if roll != nil, let committed = view.committed { goal.members = committed }
        return goal
    }

    /// Throws if the ensemble has other members than the spec.
    ///
    /// A roll changes no members, so it must not begin or continue then. The hosts do not count: in
    /// a static configuration, each server may write them in its own way.
    private func checkMembers(_ committed: Membership) throws {
        let isHierarchical = goal.isHierarchical || committed.isHierarchical
        let isSame =
            goal.members.count == committed.members.count
            && goal.members.allSatisfy { desired in
                committed.member(desired.id).map { desired.isLike($0) } ?? false
            }
            && (!isHierarchical
                || goal.groups == committed.groups && goal.weights == committed.weights)
        guard !isSame else { return }
        throw LauncherError(
            .failed,
            "the ensemble has other members than the spec, and a roll changes none. To see "
                ++ "the difference: '\(run: .plan, specFile)'. To change the ensemble: "
                ++ "'\(run: .apply, specFile)'. To change the spec: "
                ++ "'\(run: .import, "HOST:PORT", "--out", specFile)'")
    }

    func start(_ id: ServerID, joining: Membership?, _ view: EnsembleView) -> StepOutcome {
        if let joining { askForJoiners(joining, view) }
        return .waiting
    }

    func stop(_ id: ServerID, _ view: EnsembleView) -> StepOutcome {
        tell("server \(id) has left the ensemble: you can stop it now")
        released.insert(id)
        return .done
    }

    func restart(_ id: ServerID, _ view: EnsembleView) throws -> StepOutcome {
        guard let roll, let member = view.committed?.member(id) else { return .waiting }
        try roll.restart(member, at: place(of: member), .restart(id), view)
        return .done
    }

    func retire(_ id: ServerID, _ view: EnsembleView) -> StepOutcome { .waiting }

    func rollBack(_ id: ServerID) -> RollBack? { nil }

    /// Prints how to start the joining servers that do not answer.
    ///
    /// It prints all of them at once, so that the operator can start them together.
    private func askForJoiners(_ committed: Membership, _ view: EnsembleView) {
        for server in desired.servers {
            let id = ServerID(Int64(server.id))
            guard committed.member(id) == nil, !view.isRunning(id), asked.insert(id).inserted
            else { continue }
            let lines = ServerFolder.lines(toJoin: committed, server)
            tell(
                "start server \(id) now, with reconfigEnabled=true, standaloneEnabled=false and "
                    ++ "these members (it joins as an observer):\n  \(lines.joined(separator: "\n  "))"
            )
        }
    }
}

extension ExternalRuntime: ChangeAdvice {
    var status: Message { "\(run: .status, specFile)" }
    var loginAdvice: Message { "Restart the servers without that key, and repeat your command" }
    var leftover: Message { "" }
    var whyUnknown: Message? { EnsembleStatus.external(desired).whyUnknown }

    func missing(_ id: ServerID, _ limit: String) -> LauncherError {
        let (place, remedy) = standing(of: id)
        if let roll { return roll.missing(id, place, limit) }
        return LauncherError(
            .failed,
            "server \(id)\(place) is not up to date \(limit). Nothing more is changed. "
                ++ "\(remedy). To continue, type the same again"
        )
    }

    func standing(of id: ServerID) -> (address: String, advice: Message) {
        let place = (known[id] ?? goal.member(id)).map { self.place(of: $0) }
        let remedy: Message
        switch place.flatMap({ ProbeAddress.ask("srvr", [$0])[0] }).map({ ServerSummary($0) }) {
        case nil where asked.contains(id):
            remedy = "It does not answer there: start it with the members shown above"
        case nil:
            remedy =
                "It does not answer there: start it, and add srvr to its 4lw.commands.whitelist"
        case let summary? where summary.mode == nil:
            remedy = "It runs, but has no leader: its log says why"
        case _?:
            remedy =
                "It is still catching up: give it more time with --timeout. Or the leader does not know "
                ++ "it, because it has another id or belongs to another ensemble"
        }
        return (place.map { " at \($0.text)" } ?? "", remedy)
    }

    func refused(_ code: ErrorCode, _ step: ChangeStep) -> LauncherError {
        let text =
            switch code {
            case .noAuth:
                "the servers refuse a change of their members. Name a file with the "
                    + "administrator's user:password: --credential FILE"
            case .reconfigDisabled, .unimplemented:
                "the servers run with reconfigEnabled=false, so their members cannot be changed"
            default: "the leader refuses to \(step.text): its log says why"
            }
        return LauncherError(.failed, text)
    }

    func advice(about step: ChangeStep) -> Message {
        "\(run: .status, specFile); the log of a server says why it does not follow. To "
            ++ "continue: \(roll.map { "\($0.resume)" as Message } ?? "type the same again")"
    }
}

extension ServerSummary {
    /// The product with its version, as in "Apache ZooKeeper 3.9.5"; nil without an answer.
    fileprivate var productText: String? {
        guard let product, let version else { return nil }
        // The version of Apache ZooKeeper ends with the id of a build.
        return product == .apache
            ? "\(product.name) \(version.prefix { $0 != "-" && $0 != "," })" : product.name
    }
}

extension Member {
    /// Whether two descriptions can mean the same server, except for its hosts.
    fileprivate func isLike(_ other: Member) -> Bool {
        let isSameClient =
            client == nil || other.client == nil || client?.port == other.client?.port
        return role == other.role && quorum.port == other.quorum.port
            && election.port == other.election.port && isSameClient
    }
}
