// Moves leadership to a named server, with a pause as short as possible.

internal import AviaryRecords
internal import EnsemblePlan
import Ensembles
import Messages
package import Reconciler
import ServerHosts
package import Specs

/// The result of a leader move.
package struct LeaderMoveReport: Sendable {
    /// The id of the server that leads now.
    package var leader: Int
    /// How many times the leader changed; 0 if the named server already led.
    package var changeCount: Int
    /// What the test client measured.
    package var probe: ProbeReport
}

/// Lets a named server lead.
///
/// An Aviary leader supports this: it hands over as soon as the successor has all data, and no
/// election is needed. Apache ZooKeeper's servers ignore such a request, because it changes no
/// members. If the ensemble contains any of them, the leader becomes an observer for a moment. Then
/// an Aviary leader still names the successor, but an Apache ZooKeeper leader chooses one itself.
package final class LeaderMove {
    private static let attemptCountMax = 5

    private let runtime: any ChangeRuntime
    private let spec: EnsembleSpec
    private let settings: ChangeSettings
    /// Nil if another tool runs the servers: then the launcher keeps nothing about the ensemble.
    private let folder: EnsembleFolder?
    private let session: EnsembleSession
    private let thread = OwnThread("leader move")

    package init(_ target: ChangeTarget, _ spec: EnsembleSpec, _ settings: ChangeSettings) throws {
        runtime = try target.runtime(to: spec, settings)
        self.spec = spec
        self.settings = settings
        folder = if case .hosted(let folder, _, _) = target { folder } else { nil }
        session = EnsembleSession(runtime.access)
    }

    /// Moves leadership to the server with this id.
    package func run(to number: Int) async throws -> LeaderMoveReport {
        let lock = try folder.map { try ChangeLock($0) }
        defer { lock?.release() }
        let id = ServerID(Int64(number))
        do {
            let report = try await withTaskExecutorPreference(thread) { try await move(to: id) }
            await session.close()
            return report
        } catch {
            await session.close()
            throw error
        }
    }

    private func move(to id: ServerID) async throws -> LeaderMoveReport {
        var view = try await wait(id) { $0.leader != nil && $0.committed != nil }
        guard let committed = view.committed, committed.isVoter(id) else {
            throw LauncherError(
                .misused,
                "server \(id) has no vote in \(spec.name), so it cannot lead. To see which "
                    ++ "servers can: \(runtime.status)")
        }
        if view.leader == id {
            let probe = folder == nil ? try await giveVotesBack(committed) : ProbeReport()
            return LeaderMoveReport(leader: id.number, changeCount: 0, probe: probe)
        }
        if session.isLoginRefused {
            throw runtime.loginRefused("server \(id) cannot take the lead")
        }
        view = try await wait(id) { $0.isSynced(id) && $0.leader != nil }
        let probe = ClientProbe(runtime.access)
        // To measure the pause, the test client needs a session that exists before the move.
        await probe.awaitFirstAnswer(
            seconds: min(settings.timeout, 10), unless: settings.isInterrupted)
        // A client backs off if it loses a connection within 100 ms. The users' clients have older
        // connections, so that wait is no part of their pause.
        await thread.sleep(milliseconds: 120)
        do {
            if runtime.canHandOver, let count = try await ask(id) {
                var (felt, drops) = (await probe.end(), DropCount())
                let before = view
                if let after = try? await wait(
                    id, seconds: 3, { $0.synced.isSuperset(of: before.synced) })
                {
                    for each in [before, after] { drops.observe(each) }
                    felt.droppedConnections = drops.total
                }
                return LeaderMoveReport(leader: id.number, changeCount: count, probe: felt)
            }
        } catch {
            _ = await probe.end()
            throw error
        }
        _ = await probe.end()
        return try await depose(for: id, committed)
    }

    /// Asks the leader to hand over until the named server leads.
    ///
    /// - Returns: How many times the leader changed; nil if the leader does not support hand-overs.
    private func ask(_ id: ServerID) async throws -> Int? {
        var count = 0
        let begun = thread.now
        while thread.now - begun < settings.timeout,
            count < LeaderMove.attemptCountMax
        {
            let view = await observe()
            guard let leader = view.leader, let committed = view.committed else {
                await thread.sleep(milliseconds: 20)
                continue
            }
            if leader == id { return count }
            switch await session.handOver(to: id, members: nil, version: committed.version) {
            // A leader with a slow disk resigns instead of answering.
            case nil, .connectionLoss?: count += 1
            case .badArguments? where folder == nil: return nil
            case .badArguments?: throw runtime.refused(.unimplemented, .confirm)
            case let code? where [.noAuth, .reconfigDisabled, .unimplemented].contains(code):
                throw runtime.refused(code, .confirm)
            case .newConfigNoQuorum?: await thread.sleep(milliseconds: 50)
            default: break
            }
            _ = try? await wait(id, seconds: 2) { $0.leader == id }
        }
        if await observe().leader == id { return count }
        throw LauncherError(
            .failed,
            "server \(id) does not lead yet: it is too far behind the leader. Type: "
                ++ "\(runtime.status), and then repeat your command")
    }

    /// Makes the leader an observer and then a participant again, at most once for each
    /// participant.
    private func depose(
        for id: ServerID, _ committed: Membership
    ) async throws -> LeaderMoveReport {
        var probe = try await giveVotesBack(committed)
        let view = try await settle()
        settings.tell(
            .note(
                "Apache ZooKeeper has no command for this: the leader is made an observer for a "
                    ++ "moment, until server \(id) leads"))
        var settings = settings
        settings.successor = id
        var leader = view.leader
        let attempts = view.committed?.voters.count ?? 0
        for attempt in 1...max(1, attempts) {
            var demoted = spec
            for index in demoted.servers.indices
            where demoted.servers[index].id == leader?.number {
                demoted.servers[index].isObserver = true
            }
            do {
                probe.add(try await ChangeApplier(runtime, to: demoted, settings).apply().probe)
            } catch {
                // A server that lost its vote for this move gets it back, whether the move
                // succeeded or not.
                _ = try? await restore(settings)
                throw error
            }
            probe.add(try await restore(settings))
            if settings.isInterrupted() { throw ChangeInterrupted(probe: probe) }
            leader = try await wait(id) { $0.leader != nil }.leader
            if leader == id {
                return LeaderMoveReport(leader: id.number, changeCount: attempt, probe: probe)
            }
            settings.tell(.note("server \(leader?.number ?? 0) leads now"))
        }
        throw LauncherError(
            .failed,
            "server \(leader?.number ?? 0) leads, not server \(id): Apache ZooKeeper's leaders "
                + "choose their successors. Nothing else has changed. To try again, type the same "
                + "again"
        )
    }

    /// Waits until all servers are up to date and match the spec.
    ///
    /// A server that has just got its vote back needs a moment for both.
    private func settle() async throws -> EnsembleView {
        let goal = ChangeGoal(members: try spec.membership())
        let begun = thread.now
        while true {
            let view = await observe()
            let isLate = thread.now - begun > settings.timeout
            switch ChangePlanner.decide(view, goal) {
            case .done: return view
            case .step(.awaitQuorum) where !isLate, .step(.awaitSync) where !isLate:
                await thread.sleep(milliseconds: 20)
            case .step, .blocked:
                throw LauncherError(
                    .failed,
                    "\(spec.name) does not match its spec. First type: "
                        ++ "\(run: .apply, settings.specFile)"
                )
            }
        }
    }

    /// Gives every server the role that the spec says; an interruption does not stop this.
    private func restore(_ settings: ChangeSettings) async throws -> ProbeReport {
        var settings = settings
        settings.isInterrupted = { false }
        return try await ChangeApplier(runtime, to: spec, settings).apply().probe
    }

    /// Gives the vote back to servers that a killed leader move has left as observers.
    private func giveVotesBack(_ committed: Membership) async throws -> ProbeReport {
        let deposed = LeaderMove.deposed(committed, wanted: try spec.membership())
        guard !deposed.isEmpty else { return ProbeReport() }
        let names = deposed.map(\.description).joined(separator: ", ")
        settings.tell(
            .note(
                "server \(names) lost its vote in an interrupted leader move, and gets it back"
            ))
        return try await restore(settings)
    }

    /// Returns the observers that the spec makes participants; none if anything else differs too.
    static func deposed(_ committed: Membership, wanted: Membership) -> [ServerID] {
        let wanted = ChangeGoal(members: wanted).adoptingClientHosts(of: committed).members
        guard wanted.members.map(\.id) == committed.members.map(\.id) else { return [] }
        var deposed: [ServerID] = []
        for (old, new) in zip(committed.members, wanted.members) where old != new {
            var promoted = old
            promoted.role = .participant
            guard old.role == .observer, promoted == new else { return [] }
            deposed.append(old.id)
        }
        return deposed
    }

    /// Returns the error for a server that takes too long to be up to date.
    ///
    /// The move has changed nothing, so the message does not propose `aviary apply`.
    private func late(_ id: ServerID, _ view: EnsembleView, _ limit: String) -> LauncherError {
        let (place, remedy) = runtime.standing(of: id)
        let leader = view.leader.map { "server \($0) still leads: " } ?? ""
        return LauncherError(
            .failed,
            "\(leader)server \(id)\(place) is not up to date \(limit). "
                ++ "\(remedy); then repeat your command: "
                ++ "\(run: .leaderMove, id, folder == nil ? settings.specFile : "")")
    }

    // MARK: Observing

    private func observe() async -> EnsembleView {
        await runtime.observe(committed: await session.committed())
    }

    private func wait(
        _ id: ServerID, seconds: Double? = nil, _ isMet: (EnsembleView) -> Bool
    ) async throws -> EnsembleView {
        let begun = thread.now
        let limit = seconds ?? settings.timeout
        while true {
            let view = await observe()
            if isMet(view) { return view }
            if view.leader != nil, session.isLoginRefused {
                throw runtime.loginRefused("server \(id) cannot take the lead")
            }
            guard thread.now - begun < limit else {
                guard view.leader != nil else {
                    if let reason = runtime.whyUnknown { throw LauncherError(.unreachable, reason) }
                    throw LauncherError(
                        .unreachable,
                        "\(spec.name) has no leader. Type: "
                            ++ "\(runtime.advice(about: .awaitQuorum))")
                }
                throw late(id, view, "after \(Int(limit)) s")
            }
            await thread.sleep(milliseconds: 20)
        }
    }
}

extension ProbeReport {
    /// Adds the measurements of another part of the move.
    fileprivate mutating func add(_ other: ProbeReport) {
        writes += other.writes
        failures += other.failures
        sessionsLost += other.sessionsLost
        if other.longestGap > longestGap {
            (longestGap, longestGapStep) = (other.longestGap, other.longestGapStep)
        }
        isRefused = isRefused || other.isRefused
    }
}
