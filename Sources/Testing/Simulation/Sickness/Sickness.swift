import AviaryRecords
import ServerCore

/// Partial faults, one after another, on servers with the default timeouts.
///
/// Other runs check that nothing wrong happens. These also check progress: the clients of healthy servers
/// keep their connections, and are served within a bound. Times are in microseconds.
final class Sickness {
    private enum Episode: CaseIterable {
        case leaderPauses, noNetwork, blipThenLeaderLost, largePacketsVanish, star
        case slowLeader, slowNetwork, followerCutOff, linkReset, diskHangs
    }

    /// What the clients may notice of an episode.
    private struct Bounds {
        /// The longest wait at a healthy server.
        var wait: Int64
        var sick: Int?
        /// The longest wait at the sick server.
        var sickWait: Int64 = 0
        /// Whether the sick server may release its clients.
        var releases = false
        /// Whether there must be a new epoch, or must be none; nil if both are right.
        var elects: Bool?
    }

    private static let second: Int64 = 1_000_000

    private unowned let ensemble: EnsembleSimulation
    private var random: SeededGenerator
    let writers: [SteadyWriter]
    /// The time for a failover.
    ///
    /// It grows after a pause of a leader, which the followers remember.
    private var failover = Sickness.second

    init(_ ensemble: EnsembleSimulation, random: SeededGenerator) {
        self.ensemble = ensemble
        self.random = random
        self.writers = ensemble.membership.voters.indices.map { SteadyWriter(ensemble, home: $0) }
    }

    private var voters: [Int] { Array(writers.indices) }

    func run() {
        for _ in 0..<3 where ensemble.failure == nil {
            guard let leader = recover(), let episode = random.pick(Episode.allCases) else {
                return
            }
            ensemble.trace { "episode \(episode), leader \(leader + 1)" }
            ensemble.count("\(episode)")
            let epoch = ensemble.newestEpoch
            let follower = random.pick(voters.filter { $0 != leader }) ?? leader
            judge(episode, suffer(episode, leader, follower), since: epoch)
        }
        _ = recover()
        for writer in writers { writer.finish() }
    }

    /// Ends the faults, and waits until each writer is back at its server; returns the leader.
    private func recover() -> Int? {
        ensemble.healNetwork()
        for _ in 0..<20 {
            for writer in writers { writer.goHome() }
            wait(milliseconds: 1200)
            guard writers.allSatisfy(\.isAtHome), ensemble.leaders.count == 1 else { continue }
            for writer in writers { writer.forget() }
            return ensemble.leaders.first
        }
        ensemble.fail("S22: the servers do not recover")
        return nil
    }

    private func suffer(_ episode: Episode, _ leader: Int, _ follower: Int) -> Bounds {
        let (second, network) = (Sickness.second, ensemble.network)
        let slowDown = { network.slowDown(from: $0, to: $1, 100_000...110_000) }
        switch episode {
        case .leaderPauses:
            let pause: Int64 = random.number(700...4000)
            ensemble.stands(leader, for: pause * 1000)
            wait(milliseconds: pause + 1500)
            defer { failover = 2 * second }
            return Bounds(wait: failover, sick: leader, sickWait: pause * 1000 + second)
        case .noNetwork:
            let outage: Int64 = random.number(1000...5000)
            impair(voters, voters, for: outage, network.block)
            ensemble.healNetwork()
            wait(milliseconds: 1500)
            failover = 2 * second
            return Bounds(wait: outage * 1000 + second)
        case .blipThenLeaderLost:
            impair([follower], voters, for: random.number(600...2500), network.block)
            guard let leader = recover() else { return Bounds(wait: 0) }
            impair([leader], voters, for: 2500, network.block)
            return Bounds(wait: failover, sick: leader, sickWait: .max, elects: true)
        case .largePacketsVanish:
            writers[leader].size = 20_000
            impair([leader], voters, for: 7000, network.narrow)
            defer { failover = 2 * second }
            return Bounds(
                wait: failover + second, sick: leader, sickWait: 6 * second, releases: true)
        case .star:
            guard voters.count == 5 else { return suffer(.followerCutOff, leader, follower) }
            let rest = voters.filter { $0 != follower }
            impair(rest, rest, for: 5 * failover / 1000, network.block)
            return Bounds(wait: 4 * failover, elects: true)
        case .slowLeader:
            impair([leader], voters, for: 7000, slowDown)
            return Bounds(wait: second, sick: leader, sickWait: 3 * second, elects: true)
        case .slowNetwork:
            impair(voters, voters, for: 5000, slowDown)
            return Bounds(wait: second, elects: false)
        case .followerCutOff:
            impair([follower], [leader], for: 4 * failover / 1000, network.block)
            return Bounds(
                wait: second / 2, sick: follower, sickWait: 3 * failover, releases: true,
                elects: false)
        case .linkReset:
            resetLink(of: follower)
            return Bounds(wait: second, elects: false)
        case .diskHangs:
            let sick = random.chance(1, in: 2) ? leader : follower
            ensemble.servers[sick].syncTime = 14 * second...14 * second
            wait(milliseconds: 13_000)
            ensemble.servers[sick].syncTime = 100...1000
            return Bounds(wait: second, sick: sick, sickWait: second, releases: true)
        }
    }

    /// Lets a follower rejoin its leader, while its writes wait for the disks of the others.
    private func resetLink(of follower: Int) {
        for host in voters where host != follower {
            ensemble.servers[host].syncTime = 50_000...80_000
        }
        wait(milliseconds: random.number(200...300))
        let server = ensemble.servers[follower]
        for number in server.quorumLinks.compactMap({ server.ends[$0]?.connection }).sorted() {
            ensemble.network.reset(number, now: ensemble.now)
        }
        wait(milliseconds: 1500)
        for host in voters { ensemble.servers[host].syncTime = 100...1000 }
    }

    private func impair(
        _ some: [Int], _ others: [Int], for milliseconds: Int64, _ fault: (Int, Int) -> Void
    ) {
        for one in some {
            for other in others where other != one {
                fault(one, other)
                fault(other, one)
            }
        }
        wait(milliseconds: milliseconds)
    }

    private func wait(milliseconds: Int64) {
        ensemble.run(until: ensemble.now + milliseconds * 1000)
    }

    private func judge(_ episode: Episode, _ bounds: Bounds, since epoch: Epoch) {
        for writer in writers {
            let isSick = writer.home == bounds.sick
            if writer.disconnectCount > 0, !(isSick && bounds.releases) {
                writer.fail("loses its connection in \(episode)")
            }
            if writer.longestWait > (isSick ? bounds.sickWait : bounds.wait) {
                writer.fail("waits \(writer.longestWait / 1000) ms in \(episode)")
            }
        }
        if let elects = bounds.elects, elects != (ensemble.newestEpoch > epoch) {
            ensemble.fail("S22: \(elects ? "no" : "a needless") election in \(episode)")
        }
    }
}
