import AviaryRecords
import Quorum
import ServerCore
import Storage

// Injects faults, and repairs everything at the end of a run.

extension EnsembleSimulation {
    static let faultKinds: [Fault] = [
        .crash, .crash, .crashLeader, .powerLoss, .powerLoss, .failedWrite, .partition, .deafness,
        .fullDisk, .heal, .heal, .reset, .slowNetwork, .slowLink, .slowDisk, .pause, .snapshot,
        .purge, .clockJump,
        .brokenOff, .brokenOff, .strandedLeader, .latecomer, .flippedBits,
        .misdirectedWrite, .failedSync, .failedListing,
    ]

    /// Executes the part of the run that has faults.
    func runFaults() {
        guard let sickness else {
            queue.schedule(.chaos, at: 500_000)
            return run(until: limits.chaosTime ?? chaosTime)
        }
        for number in sickness.writers.indices {
            queue.schedule(.writer(number), at: random.number(400_000...500_000))
        }
        sickness.run()
    }

    /// Lets a steady writer act, and schedules its next write.
    func write(_ number: Int) {
        guard !isCalm else { return }
        slips?.depositor.act()
        if quietUntil <= now { sickness?.writers[number].act() }
        queue.schedule(.writer(number), at: now + SteadyWriter.interval)
    }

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
        let server = servers[host]
        switch fault.fault {
        case .crash: crash(host)
        case .crashLeader: if let leader = random.pick(leaders) { crash(leader) }
        case .powerLoss:
            // A server that was never started has no disk that could lose power.
            if admin != nil, server.replica == nil { return }
            if random.chance(1, in: 2) {
                // The power fails during any operation.
                server.fileSystem.fail(after: random.number(0...40), with: .crash)
            } else {
                let places = CrashPoint.places.filter {
                    !$0.followsFailure && (isReconfiguring || !$0.content.isOfMembers)
                }
                if let place = random.pick(places) {
                    server.fileSystem.losePower(at: CrashPoint(place.step, place.content))
                }
            }
        case .failedWrite:
            server.mayEnd = true
            server.fileSystem.fail(
                after: random.number(0...20),
                with: .error(random.chance(1, in: 2) ? .noSpace : .inputOutput))
        case .failedSync:
            server.mayEnd = true
            server.fileSystem.failingStep = random.chance(1, in: 2) ? .sync : .syncDirectory
        case .failedListing: failListing(host, &random)
        case .fullDisk:
            count("full disk")
            server.mayEnd = true
            server.fileSystem.capacity =
                server.fileSystem.usedSize + Int64(random.number(0...20_000))
        case .partition: partition(&random)
        case .deafness:
            let deaf = random.below(servers.count + clients.count)
            network.block(from: host, to: deaf)
        case .heal: healNetwork()
        case .reset:
            if let connection = random.pick(network.established) {
                network.reset(connection, now: now)
            }
        case .slowNetwork:
            network.conditions.longDelays = random.pick([0, 10, 100, 300]) ?? 0
        case .slowLink:
            let other = random.below(servers.count + clients.count)
            network.slowDown(from: host, to: other, .slowLink(&random))
        case .slowDisk:
            server.syncTime = random.chance(1, in: 2) ? 100...1000 : 5000...200_000
        case .pause: freeze(host, &random)
        case .snapshot:
            guard let replica = server.replica, server.stoppedUntil <= now else { return }
            server.download = server.download ?? (try? replica.beginDownload(moment(host)))
            perform(host)
        case .purge: server.disk?.purge()
        case .brokenOff: lastWord = CrashAfterPacket(&random)
        case .strandedLeader: strandLeader(&random)
        case .cutOff: cutOff(host, &random)
        case .latecomer: awaitLatecomer(&random)
        case .flippedBits: flipBits(host, &random)
        case .misdirectedWrite: misdirectWrite(host, &random)
        case .lostFiles: loseFiles(host, &random)
        case .clockJump: server.clockError = random.number(-100_000...100_000)
        }
    }

    private func failListing(_ host: Int, _ random: inout SeededGenerator) {
        if random.chance(1, in: 2) { crash(host) }
        servers[host].mayEnd = true
        servers[host].fileSystem.listingsUntilError = random.number(0...7)
    }

    private func freeze(_ host: Int, _ random: inout SeededGenerator) {
        count("pause")
        let longest: Int64 = random.chance(1, in: 2) ? 250_000 : 2_500_000
        let pause = random.number(5000...longest)
        // Others notice the pause of a leader most.
        let paused = random.chance(1, in: 2) ? random.pick(leaders) ?? host : host
        stands(paused, for: pause)
    }

    var leaders: [Int] {
        servers.indices.filter {
            if case .leading = servers[$0].replica?.currentRole { true } else { false }
        }
    }

    func healNetwork() {
        if network.isImpaired { impairedUntil = now + 1_000_000 }
        network.heal(now: now)
    }

    private func partition(_ random: inout SeededGenerator) {
        count("partition")
        let isBothWays = random.chance(2, in: 3)
        let hosts = Array(0..<servers.count + clients.count) + (guests?.hosts ?? [])
        var left: [Int] = []
        for host in hosts where random.chance(1, in: 2) { left.append(host) }
        for from in left {
            for to in hosts where !left.contains(to) {
                network.block(from: from, to: to)
                if isBothWays { network.block(from: to, to: from) }
            }
        }
    }

    /// Ends all faults, repairs the network and the disks, and starts all servers.
    ///
    /// Then one inspector for each server replaces the clients.
    func heal() {
        isCalm = true
        quietUntil = 0
        lastWord = nil
        latecomer = nil
        for server in servers { server.doom = nil }
        trace { "calm" }
        network.conditions.longDelays = 0
        healNetwork()
        for host in servers.indices {
            servers[host].syncTime = 100...1000
            servers[host].fileSystem.cancelFault()
            servers[host].fileSystem.capacity = nil
            if servers[host].fileSystem.isPowerless {
                crash(host)
            } else if servers[host].replica == nil, admin == nil || servers[host].isKnown {
                queue.schedule(.start(host: host), at: now + random.number(0...100_000))
            }
        }
        if admin == nil { beginInspection() }
    }

    /// Restarts a leader if another server has accepted a later epoch.
    ///
    /// By the protocol such a server cannot join before the next election. In practice an operator
    /// restarts the leader in the end.
    func relieve() {
        guard (now / 500_000) % 6 == 0 else { return }
        for (host, server) in servers.enumerated() {
            guard case .leading(let epoch) = server.replica?.currentRole else { continue }
            if servers.contains(where: { $0.disk?.acceptedEpoch ?? .zero > epoch }) {
                count("relieved")
                crash(host)
            }
        }
    }
}
