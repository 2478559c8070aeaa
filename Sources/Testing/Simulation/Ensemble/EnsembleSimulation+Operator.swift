import AviaryJute
package import AviaryRecords
internal import Configuration
import Quorum
import ServerCore

// An operator that changes the ensemble step by step, while the simulation injects faults.
//
// The operator has its own session. It reads the state, takes one step, and reads the state again.
// The caller of the simulation provides the decisions.

/// The state of a server as an operator sees it.
package struct SimulatedServerView: Sendable {
    /// The role of the server by its files: it wants to join, is a member, or was a member before.
    package enum Files: Sendable {
        case joiner, member, former
    }

    /// The id of the server.
    package let id: ServerID
    /// Whether the process of the server runs.
    package let isRunning: Bool
    /// The text leader, follower or observer; nil if the server does not serve clients.
    package let mode: String?
    /// The last transaction that the server has applied.
    package let lastZxid: Zxid
    /// The role of the server by its files.
    package let files: Files
}

/// The state of the ensemble as an operator sees it before a step.
package struct SimulatedEnsembleView: Sendable {
    /// The committed configuration, which a session has read after a sync.
    package let committed: Membership
    /// All servers that have files.
    package let servers: [SimulatedServerView]
    /// The number of followers that the leader counts as synchronized.
    package let syncedLearners: Int
    /// The servers that are connected to the leader.
    let learners: [ServerID]
    /// The time, and until when the network was last impaired, in seconds.
    let now: Double, impairedUntil: Double
    /// Whether the faults have ended.
    let isCalm: Bool
}

/// A step that an operator can take.
package enum SimulatedStep: Sendable {
    case start(ServerID)
    case startJoiner(ServerID)
    case stop(ServerID)
    case restart(ServerID)
    /// Stops a server permanently and keeps its files aside.
    case retire(ServerID)
    /// Ends a server together with its host.
    case lose(ServerID)
    case reconfigure(joining: Member?, leaving: ServerID?)
    case handOver(to: ServerID)
    /// Sends an ordinary write.
    ///
    /// The simulation calls `acknowledged` when it succeeds.
    case write
    case wait
}

/// Decides the steps that change a simulated ensemble.
package protocol SimulatedOperator: AnyObject {
    /// Returns the next step; nil when the ensemble has the desired state.
    func decide(_ view: SimulatedEnsembleView) -> SimulatedStep?
    /// Handles the success of a write.
    func acknowledged()
    /// The first error that the operator has found by the end of the run.
    var complaint: String? { get }
}

extension EnsembleSimulation {
    /// Returns the entry of a server in configurations of the simulation.
    package static func memberForOperators(_ number: Int, _ role: MemberRole) -> Member {
        ServerNaming.plain.member(number, role)
    }

    private static let configuration = Path("/zookeeper/config")

    /// Returns the index of a server, whether it runs or not.
    private func host(of id: ServerID) -> Int? {
        servers.firstIndex { $0.id == id }
    }

    /// Reads the configuration in the operator's session.
    ///
    /// The answer leads to the next step.
    func operate(_ number: Int) {
        guard clients[number].pending.isEmpty, !isOperatorDone else { return }
        send(number, .sync)
        send(number, .get(EnsembleSimulation.configuration))
    }

    /// Takes the operator's next step after the configuration was read.
    func consult(_ number: Int, _ data: [UInt8]?) {
        guard let admin, let data else { return }
        if consulted?.text != data {
            guard let read = try? Membership(text: data) else { return }
            consulted = (data, read)
        }
        guard let committed = consulted?.membership else { return }
        guard let step = admin.decide(view(committed)) else {
            isOperatorDone = true
            return
        }
        trace { "the operator: \(step)" }
        carryOut(step, committed, number)
    }

    private func view(_ committed: Membership) -> SimulatedEnsembleView {
        var learners = 0
        var ids: [ServerID] = []
        let known = servers.filter { $0.replica != nil || $0.isKnown }
        let all = known.map { server in
            let shown = server.replica?.shown
            var mode: String?
            switch shown?.role {
            case .leading:
                mode = "leader"
                let status = shown?.status
                ids += server.replica?.learnerIDs ?? []
                learners =
                    (status?.syncedFollowers ?? 0) + (status?.syncedNonVotingFollowers ?? 0)
            case .following: mode = "follower"
            case .observing: mode = "observer"
            default: break
            }
            let isMember = committed.member(server.id) != nil
            return SimulatedServerView(
                id: server.id, isRunning: server.replica != nil, mode: mode,
                lastZxid: shown?.lastZxid ?? .none,
                files: isMember ? .member : server.hasJoined ? .former : .joiner)
        }
        return SimulatedEnsembleView(
            committed: committed, servers: all, syncedLearners: learners, learners: ids,
            now: Double(now) / 1e6,
            impairedUntil: Double(network.isImpaired ? now : impairedUntil) / 1e6, isCalm: isCalm)
    }

    private func carryOut(_ step: SimulatedStep, _ committed: Membership, _ number: Int) {
        switch step {
        case .wait: return
        case .start(let id): if let host = host(of: id) { start(host) }
        case .startJoiner(let id):
            guard let host = host(of: id) else { return }
            servers[host].isKnown = true
            servers[host].files.prepareJoining(committed)
            start(host)
        case .stop(let id): if let host = host(of: id) { end(host) }
        case .restart(let id):
            guard let host = host(of: id) else { return }
            end(host)
            start(host)
        case .retire(let id):
            guard let host = host(of: id) else { return }
            end(host)
            servers[host].isKnown = false
            servers[host].isRetired = true
        case .lose(let id):
            guard let host = host(of: id) else { return }
            crash(host)
            servers[host].isRetired = true
        case .reconfigure(let joining, let leaving):
            let line = joining.map { "server.\($0.id)=\($0)" }
            send(
                number,
                .reconfigure(
                    joining: line, leaving: leaving.map { "\($0)" }, version: committed.version))
        case .handOver(let id): send(number, .handOver(to: Int(id.rawValue)))
        case .write:
            clients[number].operationCount += 1
            send(number, .create(Path("/c\(number)-\(clients[number].operationCount)")))
        }
        count("step \(step.name)")
    }

    /// Stops a server.
    ///
    /// Its synced data stays on its disk.
    private func end(_ host: Int) {
        guard servers[host].replica != nil else { return }
        trace { "\(servers[host].id) is stopped" }
        servers[host].stop()
        servers[host].fileSystem.crash(seed: random.next())
        network.crash(host: host, silently: false, now: now)
    }
}

extension SimulatedStep {
    fileprivate var name: String {
        switch self {
        case .start: "start"
        case .startJoiner: "start-joiner"
        case .stop: "stop"
        case .restart: "restart"
        case .retire: "retire"
        case .lose: "lose"
        case .reconfigure: "reconfigure"
        case .handOver: "hand-over"
        case .write: "write"
        case .wait: "wait"
        }
    }
}
