// Observes the files, the processes, and the answers of the servers.

internal import AviaryRecords
internal import Configuration
internal import EnsemblePlan
internal import Ensembles
internal import ServerHosts
internal import ServerProbes
internal import Specs

/// Observes the servers of an ensemble that the launcher runs, and changes nothing.
struct EnsembleObserver {
    let state: EnsembleState
    private var folder: EnsembleFolder { state.folder }

    /// Returns the present state of the servers.
    ///
    /// `record` lists the servers that have files, and `desired` has their desired settings. The
    /// addresses of members come from the committed configuration.
    func observe(
        record: EnsembleSpec, desired: EnsembleSpec, committed: Membership?
    ) -> EnsembleView {
        var places: [Int: Place] = [:]
        let given = state.given(of: record)
        func place(_ server: ServerSpec, _ spec: EnsembleSpec) {
            places[server.id] = Place(
                ServerFolder(server, of: spec, in: folder.path, given: given))
        }
        for server in desired.servers { place(server, desired) }
        let merged = record.adoptingSettings(of: desired)
        for server in merged.servers { place(server, merged) }
        for member in committed?.members ?? [] {
            places[Int(member.id.rawValue), default: Place(member)].adopt(member)
            places[member.id.number]?.place.security = .launcher(of: folder)
        }
        let all = places.sorted { $0.key < $1.key }.map { $0.value }
        let pids = all.map { $0.files.flatMap { ServerProcess($0).pid } }
        var asked = zip(all, pids).map { $0.asked($1) }
        // The planner counts a server without a known process as stopped, whatever it answers.
        for index in asked.indices where committed != nil { asked[index].needsProcess = true }
        let answers = ServerAnswer.ask(asked)
        if committed == nil, let members = EnsembleObserver.members(all.map(\.id), answers) {
            return observe(record: record, desired: desired, committed: members)
        }
        let summaries = answers.map(\.summary)
        var view = EnsembleView(
            committed: committed,
            servers: all.indices.map { index in
                let (place, summary) = (all[index], summaries[index])
                var server = place.observed(pid: pids[index])
                // A host that is switched off cannot show its mark.
                if state.holds[place.id] == .stopped, !server.isRunning {
                    server.isStoppedOnPurpose = true
                }
                // Only a change can bring back a server whose files say that it was removed.
                if server.files == .former { server.isStoppedOnPurpose = false }
                server.mode = server.isRunning ? .init(summary) : nil
                let figures = answers[index].figures
                server.connections = figures.count("zk_application_connections")
                server.steersClients = figures.count("zk_roll_steers_clients") == 1
                server.droppedConnections = figures.count("zk_leader_change_connections_dropped")
                if server.isRunning, server.mode == nil {
                    server.isPaused = place.files?.isPaused ?? false
                }
                return server
            })
        view.judge(all.map(\.place), summaries)
        return view
    }
}

extension EnsembleObserver {
    /// Returns the members that a leader reports, if enough servers follow it.
    ///
    /// The launcher has no session while every server has as many clients as it may have. A change
    /// must still be possible then, because it can raise that limit.
    ///
    /// `ids` belong to `answers`. A leader that was cut off does not know about later changes, so a
    /// quorum of the members must itself report the same configuration.
    private static func members(_ ids: [Int], _ answers: [ServerAnswer]) -> Membership? {
        guard let leader = answers.first(where: { $0.summary.mode == "leader" }),
            let members = Membership.shown(in: leader.configuration)
        else { return nil }
        let agreeing = zip(ids, answers).filter { _, answer in
            ["leader", "follower"].contains(answer.summary.mode)
                && Membership.shown(in: answer.configuration) == members
        }
        let voters = Set(agreeing.map { ServerID(Int64($0.0)) })
        return QuorumMargin(members, synced: voters).mayFail == nil ? nil : members
    }

    /// Returns the address at which clients reach a server now.
    static func clientPlace(of files: ServerFolder, _ member: Member?) -> ProbeAddress {
        var place = Place(files)
        if let member { place.adopt(member) }
        return place.place
    }

    /// The files of a server, and its client address.
    private struct Place {
        let id: Int
        var place: ProbeAddress
        /// Nil for a member that another launcher has started: it is in no record.
        let files: ServerFolder?
        var member: Member?

        init(_ files: ServerFolder) {
            id = files.server.id
            place = files.clientPlace
            self.files = files
        }

        init(_ member: Member) {
            id = Int(member.id.rawValue)
            place = ProbeAddress(member)
            files = nil
            self.member = member
        }

        func asked(_ pid: Int32?) -> AskedServer {
            AskedServer(place: place, files: files, pid: pid, member: files == nil ? member : nil)
        }

        mutating func adopt(_ member: Member) {
            place = ProbeAddress(member)
            if let host = files?.host.clientHost { place.host = host }
            // A server that listens at all addresses still answers at another one.
            if let files, files.lostAddress != nil { place.host = files.clientHost }
        }

        func observed(pid: Int32?) -> ObservedServer {
            var server = ObservedServer(
                id: ServerID(Int64(id)), isRunning: false, files: .none)
            guard let files else {
                // Only the launcher that started this server knows whether it runs.
                server.isRunning = true
                return server
            }
            server.isRunning = pid != nil
            server.isUnreachable = !server.isRunning && files.host.problem != nil
            server.isStoppedOnPurpose = !server.isRunning && files.isStoppedOnPurpose
            server.files = files.state
            // A removed server would refuse to start, whatever its other files say; but it can join
            // again.
            if !server.isRunning, server.files == .member, files.isRemoved {
                server.files = .former
            }
            server.pending = files.pendingChanges
            if server.isRunning, let changes = files.reloadable(server.pending), !changes.isEmpty {
                (server.pending, server.canReload) = (changes, true)
            }
            server.isCurrent = server.pending.isEmpty
            return server
        }
    }
}
