package import AviaryRecords
package import Configuration
package import Messages

/// The ordered steps from the observed state to the desired state.
package struct ChangePlan: Equatable, Sendable {
    /// A step, and how many servers may fail during and after it.
    package struct Entry: Equatable, Sendable {
        package var step: ChangeStep
        /// The margin at the weakest moment of the step.
        package var margin: QuorumMargin
        /// The changed settings that make the step necessary, if its text does not say them.
        package var reasons: [SettingChange] = []
        /// The connections of applications that the server has now, if the step ends its process.
        package var connections: Int?
    }

    /// The version of the committed configuration that the plan was made for.
    package var madeFor: Int64
    /// The leader when the plan was made.
    package var leader: ServerID?
    /// The steps in order.
    package var entries: [Entry]
    /// The reason why the plan ends before the goal, with the command to type; nil if it reaches
    /// the goal.
    package var obstacle: Obstacle?

    /// Whether the servers send moving clients to those that have restarted.
    package var steersClients = false

    /// The reason why a plan cannot continue.
    package struct Obstacle: Equatable, Sendable {
        /// What prevents the next step.
        package var reason: String
        /// The command to type.
        package var advice: Message

        package init(reason: String, advice: Message) {
            (self.reason, self.advice) = (reason, advice)
        }
    }

    /// More steps than any change of 255 servers needs, even if each one joins, leaves and
    /// restarts.
    package static let stepCountMax = 8192

    /// Makes a plan: takes one decision after the other, and assumes that each step succeeds.
    ///
    /// So a plan shows what `apply` does if nothing else happens meanwhile.
    ///
    /// - Returns: Nil if the committed configuration or the leader is unknown.
    package static func make(_ view: EnsembleView, _ goal: ChangeGoal) -> ChangePlan? {
        guard let committed = view.committed, view.leader != nil else { return nil }
        var plan = ChangePlan(
            madeFor: committed.version, leader: view.leader, entries: [], obstacle: nil)
        plan.steersClients = view.servers.allSatisfy { $0.steersClients || $0.mode == nil }
        var (view, rounds) = (view, goal.laterRounds[...])
        while plan.entries.count < stepCountMax {
            switch ChangePlanner.decide(view, goal) {
            case .done:
                guard let round = rounds.popFirst() else { return plan }
                for place in view.servers.indices {
                    (view.servers[place].isCurrent, view.servers[place].pending) = (false, [round])
                }
            case .blocked(let reason, let advice):
                plan.obstacle = Obstacle(reason: reason, advice: advice)
                return plan
            case .step(let step):
                plan.entries.append(
                    Entry(
                        step: step, margin: margin(of: step, view),
                        reasons: view.reasons(for: step),
                        connections: step.endedServer.flatMap { view.server($0)?.connections }))
                let next = view.after(step)
                // The servers' answers can contradict each other, for example a leader without
                // voters.
                guard next != view else { return plan.ending(at: step) }
                view = next
            }
        }
        return plan.ending(at: plan.entries.last?.step ?? .awaitQuorum)
    }

    /// Returns the plan with an obstacle: `step` changes nothing, so an operator must look at the
    /// servers.
    private func ending(at step: ChangeStep) -> ChangePlan {
        var plan = self
        plan.obstacle = Obstacle(
            reason:
                "the servers report contradictory states, and to \(step.text) would not change "
                + "that",
            advice:
                "\(run: .status), and compare the member list of each server: "
                ++ "\(run: .cli, "-server", "HOST:PORT", "config")")
        return plan
    }

    /// Returns the margin while a step is carried out.
    package static func margin(of step: ChangeStep, _ view: EnsembleView) -> QuorumMargin {
        // While the change waits for a server, only the servers that are up to date now count.
        if case .awaitSync = step, let committed = view.committed {
            return QuorumMargin(committed, synced: view.synced)
        }
        let next = view.after(step)
        var synced = next.synced
        if case .change(let member) = step, let old = view.committed?.member(member.id),
            old.role == member.role, old.quorum == member.quorum, old.election == member.election
        {
            synced.insert(member.id)
        }
        return QuorumMargin(
            next.committed ?? Membership(version: 0, members: []), synced: synced)
    }
}

extension EnsembleView {
    /// Returns the state that is expected after a successful step.
    package func after(_ step: ChangeStep) -> EnsembleView {
        var next = self
        switch step {
        case .awaitQuorum: next.elect()
        case .start(let id):
            next.update(id) { server in
                server.isRunning = true
                server.isCurrent = true
                server.pending = []
            }
        case .startJoiner(let id):
            next.update(id) { server in
                server.isRunning = true
                server.isCurrent = true
                server.pending = []
                server.files = .joiner
            }
        case .awaitSync(let id): next.settle(id)
        case .add(let member): next.adopt { $0.insert(member) }
        case .change(let member):
            next.adopt { $0.insert(member) }
            next.leave(member.id)
        case .remove(let id):
            next.adopt { $0.members.removeAll { $0.id == id } }
            next.update(id) { $0.files = .former }
            next.leave(id)
        case .replaceAll(let members):
            let old = committed
            next.adopt { $0 = members }
            for server in servers {
                guard let before = old?.member(server.id) else { continue }
                let now = members.member(server.id)
                if before.quorum != now?.quorum || before.role != now?.role {
                    next.leave(server.id)
                }
            }
        case .confirm: next.confirmedVersion = committed?.version
        case .stop(let id) where server(id)?.isElsewhere ?? false:
            next.servers.removeAll { $0.id == id }
        case .stop(let id):
            next.update(id) { server in
                server.isRunning = false
                server.mode = nil
                server.isSynced = false
            }
        case .retire(let id): next.servers.removeAll { $0.id == id }
        case .handOver(let id, let successor):
            next.update(id) { $0.mode = .follower }
            next.update(successor) { $0.mode = .leader }
        case .restart(let id), .reload(let id):
            if server(id)?.changesLogins ?? false { next.lockout = nil }
            next.update(id) { server in
                server.isCurrent = true
                (server.pending, server.canReload) = ([], false)
            }
            if step == .restart(id) { next.leave(id) }
        }
        return next
    }

    /// Changes the committed configuration, and gives it the next version.
    private mutating func adopt(_ change: (inout Membership) -> Void) {
        guard var members = committed else { return }
        let version = members.version
        change(&members)
        members.version = version + 1
        committed = members
        for member in members.members { update(member.id) { $0.files = .member } }
    }

    /// Marks a server as absent for a moment; if it led, another server becomes the leader.
    private mutating func leave(_ id: ServerID) {
        let didLead = leader == id
        update(id) { server in
            server.mode = nil
            server.isSynced = false
        }
        if didLead { elect() }
    }

    /// Makes an up-to-date voter the leader, or else a voter that runs.
    private mutating func elect() {
        guard let voters = committed?.voters else { return }
        let candidate =
            voters.last { isSynced($0) } ?? voters.last { isRunning($0) }
        if let candidate { update(candidate) { $0.mode = .leader } }
    }

    private mutating func settle(_ id: ServerID) {
        let isObserver = committed?.member(id)?.role == .observer
        let isLeader = leader == id
        update(id) { server in
            server.mode = isLeader ? .leader : isObserver ? .observer : .follower
            server.isSynced = true
            server.lag = 0
        }
    }
}

extension Membership {
    /// Adds a member in place of the one with the same id.
    fileprivate mutating func insert(_ member: Member) {
        members.removeAll { $0.id == member.id }
        members.append(member)
        members.sort { $0.id < $1.id }
    }
}
