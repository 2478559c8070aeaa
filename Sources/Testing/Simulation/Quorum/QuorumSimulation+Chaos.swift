import AviaryRecords
import Quorum

// Injects faults, and repairs everything at the end of a run.

extension QuorumSimulation {
    static let faultKinds: [Fault] = [
        .crash, .crash, .crashLeader, .partition, .partition, .deafness, .heal, .reset,
        .slowNetwork, .slowLink, .slowDisk, .pause, .snapshot, .purge, .brokenOff, .brokenOff,
    ]

    /// Injects one fault and schedules the next one.
    func doHarm() {
        if isCalm { return }
        let (fault, pause) = schedule.next(now: now)
        queue.schedule(.chaos, at: now + pause)
        if let fault { perform(fault) }
    }

    private func perform(_ fault: ScheduledFault) {
        var random = fault.random
        trace { "fault \(fault.number): \(fault.fault)" }
        let host = random.below(servers.count)
        let other = random.below(servers.count)
        switch fault.fault {
        case .crash: crash(host)
        case .crashLeader:
            let leaders = servers.indices.filter {
                if case .leading = servers[$0].role { return true }
                return false
            }
            if let leader = random.pick(leaders), mayCrashLeader { crash(leader) }
        case .partition: partition(&random)
        case .deafness: network.block(from: host, to: other)
        case .heal: network.heal(now: now)
        case .reset:
            if let connection = random.pick(network.established) {
                network.reset(connection, now: now)
            }
        case .slowNetwork:
            network.conditions.longDelays = random.pick([0, 10, 100, 300]) ?? 0
        case .slowLink: network.slowDown(from: host, to: other, .slowLink(&random))
        case .slowDisk:
            servers[host].syncTime = random.chance(1, in: 2) ? 100...1000 : 5000...200_000
        case .pause:
            count("pause")
            servers[host].stoppedUntil = now + random.number(5000...2_000_000)
        case .snapshot: snapshot(host)
        case .purge:
            count("purge")
            servers[host].disk.purge()
        case .brokenOff: lastWord = CrashAfterPacket(&random)
        case .powerLoss, .failedWrite, .fullDisk, .clockJump, .strandedLeader, .cutOff, .latecomer,
            .flippedBits, .misdirectedWrite, .lostFiles, .failedSync, .failedListing:
            break
        }
    }

    /// Splits the hosts into two groups that cannot reach each other, in one direction or in both.
    private func partition(_ random: inout SeededGenerator) {
        count("partition")
        let isBothWays = random.chance(2, in: 3)
        var left: [Int] = []
        for host in servers.indices where random.chance(1, in: 2) { left.append(host) }
        for from in left {
            for to in servers.indices where !left.contains(to) {
                network.block(from: from, to: to)
                if isBothWays { network.block(from: to, to: from) }
            }
        }
        trace { "partition of \(left.map { $0 + 1 })" }
    }

    /// Takes a snapshot, as a replica does when its log has grown.
    private func snapshot(_ host: Int) {
        guard servers[host].isServing else { return }
        let tree = servers[host].tree
        if tree.last > (servers[host].disk.snapshots.last?.zxid ?? .none) {
            servers[host].disk.save(tree, at: tree.last)
        }
    }

    /// Ends all faults, repairs the network and the disks, and starts all servers.
    func heal() {
        isCalm = true
        lastWord = nil
        for server in servers { server.doom = nil }
        trace { "calm" }
        network.conditions.longDelays = 0
        network.heal(now: now)
        for host in servers.indices {
            servers[host].syncTime = 100...1000
            if servers[host].peer == nil {
                queue.schedule(.start(host: host), at: now + random.number(0...100_000))
            }
        }
        schedulePending()
    }

    /// Restarts a leader if another server has accepted a later epoch.
    ///
    /// By the protocol such a server cannot join before the next election. In practice an operator
    /// restarts the leader in the end.
    func relieve() {
        guard (now / 500_000) % 6 == 0 else { return }
        for (host, server) in servers.enumerated() {
            guard case .leading(let epoch) = server.role else { continue }
            if insiders.contains(where: { $0.disk.acceptedEpoch > epoch }) {
                count("relieved")
                crash(host)
            }
        }
    }

    /// The latest epoch that a server has entered.
    package var latestEpoch: Int32 { servers.map(\.disk.currentEpoch.rawValue).max() ?? 0 }

    /// Whether all servers serve with the same history, and one of them leads.
    var isSettled: Bool {
        guard isCalm else { return false }
        var leaders = 0
        let insiders = insiders
        for server in insiders {
            guard server.isServing, server.tree == insiders[0].tree else { return false }
            if case .leading = server.role { leaders += 1 }
            guard let status = server.peer?.status, status.lastLogged == status.lastCommitted
            else { return false }
        }
        return leaders == 1
    }

    /// Checks that every server has all acknowledged operations exactly once.
    func checkEnd() {
        for server in insiders {
            let operations = server.tree.entries.compactMap(\.operation)
            let distinct = Set(operations)
            if distinct.count != operations.count {
                fail("server \(server.member.id) has applied an operation twice")
            }
            let lost = acknowledged.subtracting(distinct)
            if !lost.isEmpty {
                fail("server \(server.member.id) has lost \(lost.sorted().prefix(5))")
            }
        }
    }
}
