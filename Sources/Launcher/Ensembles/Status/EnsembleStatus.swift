internal import AviaryRecords
package import Configuration
package import Formats
package import Messages
internal import ServerHosts
internal import ServerProbes
package import Specs
import SystemCalls

/// The state of all servers of an ensemble at a moment.
package struct EnsembleStatus: Sendable {
    /// The name of the ensemble.
    package let name: String
    /// The servers, ascending by id.
    package let servers: [ServerStatus]
    /// The monotonic time of the observation, in seconds.
    package let time: Double
    /// The backup of the spec; nil if the spec has none.
    package var backup: BackupReport?
    /// The ids of servers that have lost their data; only known while there is no leader.
    var withoutData: [Int] = []
    /// The serving voters that could fail an election or that clients cannot reach; only `provedStatus` looks for them.
    package internal(set) var portFaults: [PortFault] = []

    /// Creates the status that these servers have shown.
    package init(name: String, servers: [ServerStatus], time: Double) {
        self.name = name
        self.servers = servers
        self.time = time
    }

    /// Asks the servers of an ensemble that aviary has not started.
    package static func external(_ spec: EnsembleSpec) -> EnsembleStatus {
        // No folder: this machine has no files of these servers.
        let folders = ServerFolder.all(of: spec.withOwnClientAddresses, in: "/dev/null")
        return EnsembleStatus(
            name: spec.name, servers: ServerStatus.ask(folders, isElsewhere: true),
            time: MonotonicClock.seconds())
    }

    /// Whether every server serves clients and all agree on leader and configuration.
    package var isReady: Bool { missing == nil }

    /// The leader, or the only server.
    package var leader: ServerStatus? {
        servers.first { $0.mode == "leader" || $0.mode == "standalone" }
    }

    /// The reason why the ensemble is not ready; nil if it is ready.
    ///
    /// Servers whose client ports are unknown do not count.
    package var missing: String? {
        let servers = servers.filter { !$0.isAtUnknownPort }
        let silent = servers.filter { $0.mode == nil }
        guard silent.isEmpty else {
            return silent.map { server in
                let state = server.state
                let reason = server.isUnknown ? server.failure.map { " (\($0))" } ?? "" : ""
                return
                    "server \(server.id) "
                    + "\(state == ServerStatus.silence ? "does not answer" : "is \(state)")\(reason)"
            }.joined(separator: ", ")
        }
        guard servers.count > 1, leader != nil || !hasUnseenLeader else { return nil }
        let leaders = servers.filter { $0.mode == "leader" }
        guard leaders.count == 1, let leader = leaders.first else {
            return leaders.isEmpty
                ? "there is no leader"
                : "servers \(leaders.map { "\($0.id)" }.joined(separator: ", ")) say they lead"
        }
        if let alone = servers.first(where: { $0.mode == "standalone" }) {
            return "server \(alone.id) runs alone, outside the ensemble"
        }
        let versions = Set(servers.map { $0.configurationVersion ?? "unknown" })
        guard versions.count == 1 else {
            return "the servers have different versions of the configuration: "
                + versions.sorted().joined(separator: ", ")
        }
        let followers = servers.count { $0.mode == "follower" }
        // A former member may continue to follow, if this machine cannot stop it.
        if let synced = leader.syncedCount, !UpToDate.leaderCounts(synced, followers: followers) {
            return "\(synced) of \(followers) servers are up to date with the "
                + "leader, server \(leader.id)"
        }
        return nil
    }

    /// Whether the leader has more observers than this ensemble, such as that of a backup.
    package var hasUnknownObserver: Bool {
        servers.compactMap(\.observerCount).max() ?? 0 > servers.count { $0.isObserver }
    }

    /// How many servers may still fail.
    package var quorum: QuorumArithmetic {
        quorum(without: []).limited(by: quorum(without: portFaults.map(\.server)))
    }

    /// Returns how many servers may still fail when these servers have stopped.
    package func quorum(without ids: [Int]) -> QuorumArithmetic {
        quorum { $0.mode != nil && !ids.contains($0.id) }
    }

    /// Whether the servers with this property are enough to elect a leader.
    package func isMajority(where counts: (ServerStatus) -> Bool) -> Bool {
        quorum(where: counts).mayFail != nil
    }

    /// Whether enough servers run to elect a leader, or may run on hosts that do not answer ssh.
    package var hasAwakeMajority: Bool { isMajority { $0.isAwake || $0.mode != nil } }

    /// Whether the ensemble has a majority now, and would have none without these servers.
    ///
    /// During an election no server serves, so then all that run count.
    package func needsAny(of ids: [Int]) -> Bool {
        let serves = hasQuorum
        func counts(_ server: ServerStatus) -> Bool { serves ? server.mode != nil : server.isAwake }
        return (serves || isMajority(where: counts))
            && servers.contains { ids.contains($0.id) && counts($0) }
            && !isMajority { counts($0) && !ids.contains($0.id) }
    }

    func quorum(where isServing: (ServerStatus) -> Bool) -> QuorumArithmetic {
        guard let committed else {
            return QuorumArithmetic(
                servers.filter { !$0.isObserver }.map {
                    QuorumArithmetic.Voter(
                        group: $0.group, weight: $0.weight, isServing: isServing($0))
                })
        }
        let serving = Set(servers.filter(isServing).map { ServerID(Int64($0.id)) })
        return QuorumArithmetic(
            committed.voters.map { voter in
                QuorumArithmetic.Voter(
                    group: committed.groups.first { $0.value.contains(voter) }.map { Int($0.key) },
                    weight: Int(committed.weights[voter] ?? 1), isServing: serving.contains(voter))
            })
    }

    /// The state of the ensemble in one line, with the command that helps if clients get no
    /// answers.
    package var summary: Message {
        let quorum = quorum
        guard !hasQuorum else { return Message(quorumText) }
        if isDataOfMajorityLost {
            let names = withoutData.map(String.init).joined(separator: ", ")
            let subject = withoutData.count == 1 ? "Server \(names) has" : "Servers \(names) have"
            return "\(quorum.text). Clients get no answers. \(subject) no data, so a start does "
                ++ "not help. To see what is left: \(run: .recover, "--ensemble", name)"
        }
        if let whyUnknown { return whyUnknown }
        if servers.allSatisfy(\.hasStopped) {
            return "\(name) is stopped. Start it: \(run: .up, "--ensemble", name)"
        }
        let text: Message = "\(quorum.text). Clients get no answers."
        let stopped = servers.filter(\.hasStopped), paused = servers.filter { $0.state == "paused" }
        let silent = servers.filter { $0.mode == nil }
        guard !silent.contains(where: \.isElsewhere) else { return text }
        let (subcommand, ids): (Remedy.Subcommand, [ServerStatus]) =
            !stopped.isEmpty
            ? (.start, stopped) : !paused.isEmpty ? (.resume, paused) : (.logs, silent)
        let remedy = Remedy(subcommand, ids.map { String($0.id) } + ["--ensemble", name])
        return "\(text) \(subcommand == .logs ? "Read the reasons" : "Bring them back"): \(remedy)"
    }

    /// Whether the servers that still have data are no quorum.
    package var isDataOfMajorityLost: Bool {
        let voters = servers.filter { !$0.isObserver && !$0.isJoining }.map {
            QuorumArithmetic.Voter(
                group: $0.group, weight: $0.weight, isServing: !withoutData.contains($0.id))
        }
        return !withoutData.isEmpty && QuorumArithmetic(voters).mayFail == nil
    }

    /// The committed members, as the leader reports them; a change in progress does not count yet.
    var committed: Membership? { leader?.membership }

    /// Returns the requests per second of each server since an earlier status, in the order of
    /// `servers`.
    package func requestRates(since earlier: EnsembleStatus) -> [Double?] {
        let seconds = max(0.001, time - earlier.time)
        return servers.map { server in
            guard let before = earlier.servers.first(where: { $0.id == server.id }),
                before.pid == server.pid, let old = before.requests, let new = server.requests,
                new >= old
            else { return nil }
            return (Double(new) - Double(old)) / seconds
        }
    }

    /// Returns the share of one processor that each server uses, in percent.
    ///
    /// The share is measured since an earlier status, or since the server has started.
    package func processorShares(since earlier: EnsembleStatus?) -> [Double?] {
        servers.map { server in
            guard let usage = server.usage else { return nil }
            guard let before = earlier?.servers.first(where: { $0.pid == server.pid })?.usage else {
                return usage.processorSeconds / usage.ageSeconds * 100
            }
            let seconds = max(0.001, time - (earlier?.time ?? 0))
            return max(0, usage.processorSeconds - before.processorSeconds) / seconds * 100
        }
    }

    /// Returns the status as JSON; Documentation/Reference/LAUNCHER.md lists the fields.
    package func json(since earlier: EnsembleStatus? = nil) -> JSONValue {
        let shares = processorShares(since: earlier)
        let rates = earlier.map(requestRates)
        let rows = servers.indices.map { place in
            servers[place].json(
                role: servers[place].role(in: committed),
                lag: leader.flatMap { servers[place].lag(behind: $0) }, share: shares[place],
                rate: rates?[place])
        }
        return .fields([
            "ensemble": .string(name), "ready": .bool(isReady), "missing": JSONValue(missing),
            "quorum": quorum.json.setting("text", .string(quorumText))
                .setting("known", .bool(!isQuorumUnknown)).setting("serves", .bool(hasQuorum)),
            "servers": .list(rows),
        ]).setting("backup", backup?.json)
    }
}

extension ServerStatus {
    fileprivate func json(role: String, lag: Int?, share: Double?, rate: Double?) -> JSONValue {
        .fields([
            "id": .integer(id), "role": .string(role), "state": .string(state),
            "mode": JSONValue(mode), "client": .string(clientAddress), "zxid": JSONValue(zxid),
            "lag": JSONValue(lag), "epoch": JSONValue(epoch), "sessions": JSONValue(sessions),
            "latency": JSONValue(latency), "requests": JSONValue(requests),
            "requestsPerSecond": JSONValue(rate), "outstanding": JSONValue(outstanding),
            "slowRequests": JSONValue(slowRequests),
            "slowRequestMilliseconds": .object(
                slowTimes.sorted { $0.key < $1.key }.map {
                    JSONValue.Field($0.key, .integer($0.value))
                }), "earlyWarnings": .integer(earlyWarnings.values.reduce(0, Int.sum)),
            "configVersion": JSONValue(configurationVersion), "pid": JSONValue(pid.map(Int.init)),
            "processorPercent": JSONValue(share), "residentBytes": JSONValue(usage?.residentBytes),
            "symptoms": .list(symptoms.map { .string($0) }),
            "failure": JSONValue(failure?.kind.rawValue), "reason": JSONValue(failure?.description),
        ])
    }
}
