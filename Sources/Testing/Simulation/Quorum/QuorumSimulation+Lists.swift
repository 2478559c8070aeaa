import AviaryJute
import AviaryRecords
import Quorum

// Runs in which an operator rolls out an edited member list, one restart after the other.
//
// Links, disks and processes can be slow. The only partition is that of `isolateHolders`.

/// The operator's plan.
struct ListRoll {
    enum Step {
        /// Starts or restarts a server with the new list.
        case restart(host: Int)
        /// Stops a server that the new list lacks.
        case remove(host: Int)
        /// Pauses the writes until all servers have them, and then stops all that the new list lacks.
        case keepSurvivors
        /// Starts all new servers at once; they are slow to get the data.
        case addAll
        /// Stops all servers at once, and starts each with the list that it has.
        case restartAll
    }

    static let faultKinds: [Fault] = [
        .heal, .reset, .slowNetwork, .slowLink, .slowDisk, .pause, .snapshot, .purge, .crashLeader,
    ]
    private static let edits: [(old: [Int], new: [Int])] = [
        ([1, 2, 3], [1, 2, 3, 4, 5]), ([1, 2, 3], [1, 2, 3, 4, 5]), ([1, 2, 3], [1, 2, 3, 4, 5]),
        ([1, 2, 3], [1, 2, 3, 4]), ([1, 2, 3], Array(1...7)), ([1], [1, 2, 3]),
        (Array(1...5), Array(1...7)), ([1, 2, 3], [1, 2, 4]), ([1, 2, 3], Array(1...7)),
        (Array(1...5), [1, 2, 3]), (Array(1...5), [1, 2, 3]), (Array(1...7), [1, 2, 3]),
        (Array(1...5), [1, 2]), ([1, 2, 3], [1]),
    ]

    let old: Membership
    let new: Membership
    private(set) var steps: [Step] = []
    /// Whether the operator waits until a restarted server serves, as a StatefulSet does.
    let isPatient: Bool
    var pausesWrites = false
    var isOver = false

    init(_ random: inout SeededGenerator) {
        let (before, after) = ListRoll.edits[random.below(ListRoll.edits.count)]
        (old, new) = (ListRoll.list(before), ListRoll.list(after))
        let kept = before.filter(after.contains)
        var added = after.filter { !kept.contains($0) }.map { Step.restart(host: $0 - 1) }
        var removed = before.filter { !kept.contains($0) }.map { Step.remove(host: $0 - 1) }
        var restarts = kept.map { Step.restart(host: $0 - 1) }
        if !added.isEmpty, random.chance(1, in: 2) { added = [.addAll] }
        let order = random.below(4)
        if order == 0 { restarts = ListRoll.shuffled(restarts, &random) }
        if order > 1 { restarts.reverse() }
        if random.chance(1, in: 3) { restarts.insert(.restartAll, at: 1) }
        // New servers vote only once they have the data, so a majority of them must get it first.
        let needsAdded = kept.count <= after.count / 2
        // After a shrink, two servers that have not heard the others since their start are a majority.
        isPatient = needsAdded || added.isEmpty || random.chance(2, in: 3)
        // The removed servers may be the only ones with a write if they are a majority.
        if kept.count <= before.count / 2 { removed = [.keepSurvivors] }
        switch needsAdded || kept.count <= before.count / 2 ? 0 : random.below(4) {
        case 0, 1: steps = added + removed + restarts
        case 2: steps = restarts + added + removed
        default: steps = ListRoll.shuffled(added + restarts + removed, &random)
        }
        // Or they run until the end, and the restarted servers follow one of them.
        if added.isEmpty, kept.count > 2, kept.count <= before.count / 2, random.chance(1, in: 2) {
            steps = restarts + removed
        }
    }

    /// Whether the servers of the new list are a majority of the old one.
    ///
    /// Otherwise the operator must see to it that they have all writes.
    var keepsMajority: Bool { old.isMajority(Set(new.voters)) }

    /// All servers of both lists.
    var members: [Member] { old.members + new.members.filter { old.member($0.id) == nil } }

    /// Returns whether a server of the old list has restarted with the new one.
    func isEdited(_ server: SimulatedPeer) -> Bool {
        old.isVoter(server.member.id) && server.list == new
    }

    private static func shuffled(_ steps: [Step], _ random: inout SeededGenerator) -> [Step] {
        var mixed: [Step] = []
        for step in steps { mixed.insert(step, at: random.number(0...mixed.count)) }
        return mixed
    }

    private static func list(_ numbers: [Int]) -> Membership {
        let members = numbers.map { number in
            Member(
                id: ServerID(Int64(number)), quorum: Endpoint(host: "host", port: UInt16(number)),
                election: Endpoint(host: "host", port: UInt16(100 + number)), client: nil,
                role: .participant)
        }
        return Membership(version: 0, members: members)
    }
}

extension QuorumSimulation {
    /// Replaces the servers by those of both lists; only those of the old one run.
    func prepareRoll() {
        let roll = ListRoll(&random)
        self.roll = roll
        schedule = FaultSchedule(ListRoll.faultKinds, random: random.fork(), limits: options.limits)
        servers = roll.members.map { member in
            let isOld = roll.old.isVoter(member.id)
            let server = SimulatedPeer(member: member, disk: isOld ? .begun : ToyDisk())
            (server.list, server.isSwitchedOff) = (roll.old, !isOld)
            return server
        }
    }

    /// Performs the operator's steps, while clients write.
    func rollOut() {
        guard let roll else { return }
        trace { "the list changes from \(roll.old.voters) to \(roll.new.voters): \(roll.steps)" }
        wait(for: "the first leader") { insiders.allSatisfy(\.isServing) && !acknowledged.isEmpty }
        for step in roll.steps where failure == nil {
            run(until: now + random.number(0...400_000))
            wait(for: "a crashed server") { insiders.allSatisfy { $0.peer != nil } }
            if roll.isPatient, canServe {
                wait(for: "all servers") { insiders.allSatisfy(\.isServing) }
            }
            trace { "the operator's step: \(step)" }
            switch step {
            case .restart(let host):
                switchOff(host)
                run(until: now + random.number(1000...1_500_000))
                switchOn(host, with: roll.new)
                guard roll.isPatient, canServe else { continue }
                wait(for: "server \(host + 1)") { servers[host].isServing }
                count("restarted server served")
            case .remove(let host): switchOff(host)
            case .keepSurvivors:
                withEqualTrees {
                    for host in servers.indices where !roll.new.isVoter(servers[host].member.id) {
                        switchOff(host)
                    }
                }
            case .addAll: addAll(roll)
            case .restartAll: restartAll(roll)
            }
        }
        self.roll?.isOver = true
    }

    /// Whether the running servers with data are a majority of each list that one of them has.
    private var canServe: Bool {
        let filled = Set(insiders.filter { $0.disk.currentEpoch > .zero }.map(\.member.id))
        return insiders.filter { filled.contains($0.member.id) }.allSatisfy {
            $0.list?.isMajority(filled) == true
        }
    }

    private func addAll(_ roll: ListRoll) {
        let added = servers.indices.filter { !roll.old.isVoter(servers[$0].member.id) }
        for host in added { switchOn(host, with: roll.new) }
        run(until: now + random.number(500...10_000))
        for host in added { servers[host].stoppedUntil = now + 600_000 }
        guard roll.isPatient, canServe else { return }
        wait(for: "the new servers") { added.allSatisfy { servers[$0].isServing } }
    }

    /// Afterwards, only the disks know the last leader's list.
    private func restartAll(_ roll: ListRoll) {
        guard canServe else { return }
        let running = servers.indices.filter { !servers[$0].isSwitchedOff }
        if roll.keepsMajority {
            // A few servers fall behind, and then they are the first to return.
            let first = running.filter { servers[$0].list == roll.new || random.chance(1, in: 4) }
            leaveBehind(first)
            restart(running, first: first)
        } else {
            heal()
            withEqualTrees { restart(running, first: running) }
        }
        wait(for: "all servers") { insiders.allSatisfy(\.isServing) }
        if roll.old.voters.allSatisfy(roll.new.isVoter) { isolateHolders(of: roll) }
    }

    private func leaveBehind(_ hosts: [Int]) {
        for host in hosts { servers[host].stoppedUntil = now + 300_000 }
        run(until: now + 200_000)
    }

    private func restart(_ hosts: [Int], first: [Int]) {
        for host in hosts { switchOff(host) }
        run(until: now + 2_500_000)
        for host in first { switchOn(host, with: servers[host].list) }
        guard first != hosts else { return }
        run(until: now + 1_000_000)
        for host in hosts where !first.contains(host) { switchOn(host, with: servers[host].list) }
    }

    /// Restarts the servers with the old list behind a partition, where they hear of no other list.
    ///
    /// They can elect as Apache ZooKeeper does, and only the other side can prevent a second leader.
    /// Sometimes one of them gets the new list before the partition ends.
    private func isolateHolders(of roll: ListRoll) {
        let holders = servers.indices.filter {
            servers[$0].list == roll.old && !servers[$0].isSwitchedOff
        }
        if holders.count > 1, random.chance(1, in: 2) {
            restartOthers(without: holders[0], in: roll)
        }
        isolate(holders)
        for host in holders { switchOff(host) }
        for host in holders { switchOn(host, with: roll.old) }
        run(until: now + random.number(200_000...1_000_000))
        if let last = holders.last, random.chance(1, in: 2) {
            switchOff(last)
            heal()
            isolate(holders.dropLast())
            switchOn(last, with: roll.new)
            run(until: now + 500_000)
        }
        heal()
        wait(for: "all servers") { insiders.allSatisfy(\.isServing) }
    }

    /// Stops a server and restarts all others, so that none of them has heard its list.
    ///
    /// The kept servers with the new list have shorter logs, so they may vote for an added server.
    private func restartOthers(without host: Int, in roll: ListRoll) {
        switchOff(host)
        guard canServe else { return }
        let running = servers.indices.filter { !servers[$0].isSwitchedOff }
        leaveBehind(running.filter { roll.isEdited(servers[$0]) })
        restart(running, first: running)
        wait(for: "the other servers") { insiders.allSatisfy(\.isServing) }
    }

    private func isolate(_ hosts: [Int]) {
        for host in hosts {
            for other in servers.indices where !hosts.contains(other) {
                network.block(from: host, to: other)
                network.block(from: other, to: host)
            }
        }
    }

    /// Pauses the writes, and acts when all servers have the same ones on their disks.
    private func withEqualTrees(_ act: () -> Void) {
        roll?.pausesWrites = true
        wait(for: "equal trees") {
            insiders.allSatisfy { server in
                server.isServing && server.tree == insiders[0].tree && server.disk.unsynced.isEmpty
                    && server.disk.acceptedEpoch == insiders[0].disk.acceptedEpoch
                    && server.peer?.status.lastLogged == server.peer?.status.lastCommitted
            }
        }
        act()
        roll?.pausesWrites = false
    }

    private func switchOn(_ host: Int, with list: Membership?) {
        (servers[host].list, servers[host].isSwitchedOff) = (list, false)
        start(host)
        schedulePending()
    }

    private func switchOff(_ host: Int) {
        servers[host].isSwitchedOff = true
        crash(host)
        schedulePending()
    }

    /// Checks S26: waits for a condition, at first with faults and then without.
    private func wait(for what: String, until isDone: () -> Bool) {
        let (faultsEnd, end) = (now + 3_000_000, now + 3_000_000 + options.calmTime)
        while failure == nil, !isDone() {
            if now >= end { return fail("S26: the roll waits in vain for \(what): \(summary)") }
            if now >= faultsEnd, !isCalm { heal() }
            run(until: now + (isCalm ? 500_000 : 20_000))
            if isCalm { relieve() }
        }
    }

    /// Whether a fault may crash the leader now.
    ///
    /// If the list shrinks to a minority, its servers take a crashed one for a removed one.
    var mayCrashLeader: Bool {
        roll?.keepsMajority != false || servers.allSatisfy(\.isServing)
    }
}
