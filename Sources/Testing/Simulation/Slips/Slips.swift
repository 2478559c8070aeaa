import AviaryRecords
import Quorum
import ServerCore
import Storage

/// An operator who wipes any disks, or rolls them back, also those of a majority.
///
/// The ensemble then has several histories, so the usual checks are off, and Slips+Checks.swift has others.
/// The servers purge as usual. Times are in microseconds.
final class Slips {
    unowned let ensemble: EnsembleSimulation
    let depositor: Depositor
    var random: SeededGenerator
    /// The server that runs without others; nil if all are members.
    var standalone: ServerID?
    /// Earlier states of each disk.
    private var copies: [Int: [SimulatedFileSystem]] = [:]
    /// The acknowledged writes whose last copy the operator has destroyed.
    private(set) var destroyed: Set<Path> = []
    /// The writes that each server has kept only in a folder `cut`, for lack of a proof.
    var unproven: [ServerID: Set<Path>] = [:]
    var witness = TreeWitness()
    /// Whether a member has continued its epoch as a standalone server, and so has no marks for it.
    var hasRunAlone = false
    /// The setting of servers that start now.
    var firstStartNeedsAll = false

    init(_ ensemble: EnsembleSimulation, random: SeededGenerator) {
        var random = random
        self.ensemble = ensemble
        self.depositor = Depositor(ensemble, random: random.fork())
        self.random = random
    }

    var hosts: [Int] { Array(ensemble.servers.indices) }

    /// Whether leaders send their marks; if not, they stand for Apache ZooKeeper.
    var hasMarks: Bool { ensemble.seed / Slips.openingCount % 3 != 1 }

    func run() {
        ensemble.queue.schedule(.writer(0), at: 0)
        open()
        depositor.isActive = true
        for _ in 0..<random.number(4...10) where ensemble.failure == nil {
            act()
            pass(random.number(10_000...900_000))
        }
        ensemble.healNetwork()
        for server in ensemble.servers { server.fileSystem.cancelFault() }
        settle(hosts)
        // A write lets the servers compare their trees.
        pass(2_500_000)
        purge(hosts)
        depositor.isActive = false
        settle(hosts)
        let served = ensemble.servers.reduce(into: Set<Path>()) { $0.formUnion(tree(of: $1)) }
        let aside = ensemble.servers.reduce(into: Set<Path>()) { $0.formUnion(setAside(on: $1)) }
        require(in: served.union(aside), "neither served nor set aside")
        ensemble.counts["only set aside"] = owed.subtracting(served).count
    }

    /// Does one thing at random, while the other servers go on.
    private func act() {
        let chosen = hosts.filter { _ in random.chance(1, in: 2) }
        let host = random.below(hosts.count)
        switch random.below(8) {
        case 0, 1: copy(chosen)
        case 2: ensemble.crash(host)
        case 3: ensemble.servers[host].fileSystem.fail(after: random.number(0...60), with: .crash)
        case 4:
            ensemble.healNetwork()
            cutOff(chosen)
        default:
            let stopped = random.chance(1, in: 2) ? hosts : chosen
            stop(stopped)
            slip(chosen) { random.chance(1, in: 3) ? nil : random.pick($0) }
            for host in stopped { start([host], after: random.number(0...1_500_000)) }
        }
        for server in ensemble.servers where random.chance(1, in: 3) { acceptEmpty(at: server) }
        if random.chance(1, in: 4) { purge(chosen) }
    }

    // MARK: What the operator does

    func pass(_ time: Int64) { ensemble.run(until: ensemble.now + time) }

    func start(_ hosts: [Int], after delay: Int64 = 0) {
        for host in hosts {
            ensemble.servers[host].isRetired = false
            ensemble.queue.schedule(.start(host: host), at: ensemble.now + delay)
        }
    }

    func stop(_ hosts: [Int]) {
        for host in hosts {
            ensemble.crash(host)
            ensemble.servers[host].isRetired = true
        }
    }

    func cutOff(_ some: [Int]) {
        for from in some {
            for to in hosts where !some.contains(to) {
                ensemble.network.block(from: from, to: to)
                ensemble.network.block(from: to, to: from)
            }
        }
    }

    func copy(_ hosts: [Int]) {
        for host in hosts {
            let copy = ensemble.servers[host].fileSystem.remains(seed: random.next())
            copies[host, default: []].append(copy)
        }
    }

    /// Gives stopped servers the copy that `choose` takes from their earlier disks, or empty disks for nil.
    func slip(_ chosen: [Int], to choose: ([SimulatedFileSystem]) -> SimulatedFileSystem?) {
        depositor.hangUp()
        requireOnDisks()
        for host in chosen {
            let (server, copy) = (ensemble.servers[host], choose(copies[host] ?? []))
            ensemble.trace { "\(server.id) gets an \(copy == nil ? "empty" : "earlier") disk" }
            ensemble.count(copy == nil ? "wiped" : "rolled back")
            server.fileSystem.become(copy ?? SimulatedFileSystem(), seed: random.next())
            server.durable = .none
        }
        destroyed = depositor.acknowledged.subtracting(onDisks)
    }

    /// Lets servers take so many snapshots, while the client writes, that a purge removes all older files.
    func purge(_ hosts: [Int]) {
        for _ in 0..<Purge.keptCountMin {
            for host in hosts {
                ensemble.servers[host].replica?.snapshotWanted(ensemble.moment(host))
                ensemble.perform(host)
            }
            pass(100_000)
        }
        for host in hosts where ensemble.servers[host].replica != nil {
            ensemble.servers[host].disk?.purge()
        }
    }

    /// Types the command that a server beside empty ones advises.
    func acceptEmpty(at server: SimulatedServer) {
        guard let host = ensemble.servers.firstIndex(where: { $0 === server }),
            server.replica?.waitsForEmptyVoters == true
        else { return }
        ensemble.count("empty servers accepted")
        server.replica?.acceptEmptyVoters(ensemble.moment(host))
        ensemble.queue.schedule(.deadline(host: host, life: server.life), at: ensemble.now)
    }

    /// Starts these servers, and waits until all of them serve; `helps`: the operator follows their advice.
    func settle(_ some: [Int], helps: Bool = true) {
        start(some)
        for round in 1...600 where ensemble.failure == nil {
            pass(100_000)
            let servers = some.map { ensemble.servers[$0] }
            if servers.allSatisfy({ $0.replica?.isServing == true }) { return }
            guard helps, round % 10 == 0 else { continue }
            servers.forEach(acceptEmpty)
            // Each new leader has a later epoch, until it reaches what the others have promised.
            let promised = servers.compactMap(\.disk?.acceptedEpoch).max() ?? .zero
            for host in ensemble.leaders
            where ensemble.servers[host].disk?.currentEpoch ?? .zero < promised {
                ensemble.crash(host)
            }
            // A rejected history can be the best one that is left. The operator then accepts its loss.
            if round % 200 == 0, ensemble.leaders.isEmpty {
                let rejected = some.filter { hasRejected(ensemble.servers[$0]) }
                stop(rejected)
                slip(rejected) { _ in nil }
                start(rejected)
            }
            // Empty servers wait for a server whose data they have seen, also if that is wiped.
            if round % 100 == 0 { some.forEach(ensemble.crash) }
        }
        ensemble.fail("not settled after healing")
    }
}
