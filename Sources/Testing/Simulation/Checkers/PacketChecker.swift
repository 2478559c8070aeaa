import AviaryJute
import AviaryRecords
import Configuration
import Quorum

/// Compares the packets between servers with the disks of their senders at that moment.
///
/// A packet can promise something only if the disk contains it. Documentation/Internals/SIMULATION.md
/// explains the promises S1 to S20.
final class PacketChecker {
    typealias Fail = (String) -> Void

    /// The durable state of a server, which it would keep after a power failure now.
    struct Disk {
        var acceptedEpoch: Epoch
        var currentEpoch: Epoch
        /// The epoch before the current one.
        var formerEpoch: Epoch
        /// The last transaction in the history.
        var last: Zxid
        /// Returns a file with history or epochs that would not survive a power failure; nil if all
        /// would.
        var probe: (() -> String?)?

        var undurable: String? { probe?() }
    }

    /// A connection with its sender and its receiver.
    struct Link {
        var connection: Int
        var from: ServerID
        var to: ServerID
    }

    /// The history of a server, as elections compare it.
    private struct Standing: Comparable {
        var epoch: Epoch
        var last: Zxid

        static func < (one: Standing, other: Standing) -> Bool {
            (one.epoch, one.last) < (other.epoch, other.last)
        }
    }

    /// The histories of the servers that have promised to follow a leader into an epoch.
    private var promises: [Epoch: [ServerID: Standing]] = [:]
    /// The last transaction of each leader when it first offered its history.
    private var initial: [Epoch: Zxid] = [:]
    /// The servers that have acknowledged the history of an epoch's leader.
    private var owners: [Epoch: Set<ServerID>] = [:]
    private var established: Set<Epoch> = []
    /// The connections on which the learner has acknowledged the leader's history.
    private var synchronized: Set<Int> = []
    /// The last transaction that was sent as committed on each connection.
    private var committed: [Int: Zxid] = [:]
    /// The same transactions at the time of NEWLEADER.
    private var offered: [Int: Zxid] = [:]
    /// The connections with a snapshot in slices that the learner has not acknowledged yet.
    private var sliced: Set<Int> = []
    /// For connections with a snapshot in slices: what the leader had announced as committed when the
    /// learner acknowledged its history.
    ///
    /// UPTODATE can wait behind other packets there.
    private var toldBeforeWelcome: [Int: Zxid] = [:]
    /// The last commit that was compared with the disks.
    private var lastCommit = Zxid.zero
    /// The last transaction of each learner when it sent ACKEPOCH, by connection.
    private var bases: [Int: Zxid] = [:]
    /// The last transaction that each server has announced as committed, on any connection.
    private var told: [ServerID: Zxid] = [:]
    /// The transactions that each learner must have delivered when it begins to serve.
    private var due: [ServerID: Zxid] = [:]
    /// The last transaction that the leader of an established epoch has announced as committed.
    private(set) var highest = Zxid.zero
    /// The connections on which a snapshot follows, which is not a packet.
    private var streaming: Set<Int> = []
    /// The connections of observers without a log.
    ///
    /// Their packets describe their memory, not their disk.
    private var diskless: Set<Int> = []
    /// Whether observers write the transactions to a log.
    private let observersKeepLog: Bool

    init(observersKeepLog: Bool = true) { self.observersKeepLog = observersKeepLog }

    /// Checks bytes that a server sends on a quorum connection.
    ///
    /// `governing` returns the configurations whose quorums a transaction needs. `copies` returns
    /// the last durable transaction of each server; without it, commits are not checked.
    func sent(
        _ bytes: [UInt8], _ link: Link, _ disk: Disk, streamsFollow: Bool,
        governing: (Zxid) -> [Membership], copies: (() -> [(server: ServerID, last: Zxid)])?,
        _ fail: Fail
    ) {
        if streaming.contains(link.connection) {
            let end = SnapshotItem.signature
            if bytes.suffix(end.count).elementsEqual(end) {
                streaming.remove(link.connection)
            } else {
                sliced.insert(link.connection)
            }
            return
        }
        var reader = JuteReader(bytes.rawSpan)
        while reader.remaining > 0 {
            guard let packet = try? QuorumPacket(from: &reader, dataSizeMax: 1 << 24) else {
                return fail("S20: \(link.from) sends \(link.to) an invalid packet")
            }
            if packet.kind == .ackEpoch { bases[link.connection] = packet.zxid }
            switch packet.kind {
            case .observerInfo where !observersKeepLog: diskless.insert(link.connection)
            case .leaderInfo, .newLeader, .upToDate:
                checkLeader(packet, link, disk, governing, fail)
            case .ackEpoch, .ack: checkLearner(packet, link, disk, fail)
            case .commit, .inform, .commitAndActivate, .informAndActivate:
                note(packet.zxid, link)
                // Before the epoch is established, these packets can carry history that is not
                // committed yet.
                guard established.contains(disk.currentEpoch) else { continue }
                highest = max(highest, packet.zxid)
                told[link.from] = max(told[link.from] ?? .zero, packet.zxid)
                if let copies { checkCommit(packet.zxid, by: link.from, governing, copies, fail) }
            case .snapshot:
                note(packet.zxid, link)
                if established.contains(disk.currentEpoch) { highest = max(highest, packet.zxid) }
                guard streamsFollow else { continue }
                streaming.insert(link.connection)
                // NEWLEADER offers the history of this moment, however long it waits.
                offersHistory(disk.currentEpoch, link.from, disk, governing, fail)
            default: break
            }
        }
    }

    // MARK: Learners

    private func checkLearner(
        _ packet: QuorumPacket, _ link: Link, _ disk: Disk, _ fail: Fail
    ) {
        if packet.kind == .ackEpoch { return promisesEpoch(packet, link, disk, fail) }
        let server = link.from
        if sliced.remove(link.connection) != nil {
            toldBeforeWelcome[link.connection] = told[link.to] ?? .zero
        }
        if diskless.contains(link.connection) {
            if keepsHistory(packet, disk) {
                owners[packet.zxid.epoch, default: []].insert(server)
            }
            return
        }
        guard packet.zxid.isEpochStart else {
            if !synchronized.contains(link.connection) {
                fail("S13: \(server) acknowledges \(packet.zxid) before the leader's history")
            }
            let undurable = disk.undurable
            if disk.last < packet.zxid || undurable != nil {
                fail(
                    "S13: \(server) acknowledges \(packet.zxid), its disk has \(disk.last)"
                        + (undurable.map { " without \($0)" } ?? ""))
            }
            return
        }
        acknowledgesHistory(packet.zxid.epoch, link, disk, fail)
    }

    /// Checks ACKEPOCH: the disk contains the promised epoch and the history that the packet
    /// describes.
    ///
    /// The history of an observer without a log is not on its disk, but the observer may become a
    /// voter by the next configuration. Its promise therefore counts too.
    private func promisesEpoch(_ packet: QuorumPacket, _ link: Link, _ disk: Disk, _ fail: Fail) {
        guard let data = packet.data else { return }
        var reader = JuteReader(data.rawSpan)
        guard let current = try? reader.readInt32(), current >= 0, packet.zxid != .none else {
            return
        }
        promises[disk.acceptedEpoch, default: [:]][link.from] = Standing(
            epoch: Epoch(current), last: packet.zxid)
        if diskless.contains(link.connection) { return }
        let undurable = disk.undurable
        if packet.zxid != disk.last || undurable != nil {
            fail(
                "S15: \(link.from) promises with \(packet.zxid), its disk has \(disk.last)"
                    + (undurable.map { " without \($0)" } ?? ""))
        }
    }

    /// Returns whether an observer without a log has saved the leader's history.
    ///
    /// The next configuration may make it a voter. In this case it writes the history to its disk
    /// before it acknowledges it, and counts for the quorum.
    private func keepsHistory(_ packet: QuorumPacket, _ disk: Disk) -> Bool {
        let epoch = packet.zxid.epoch
        guard packet.kind == .ack, packet.zxid.isEpochStart, let wanted = initial[epoch] else {
            return false
        }
        return disk.acceptedEpoch == epoch && disk.currentEpoch == epoch && disk.undurable == nil
            && disk.last >= wanted
    }

    /// Checks the ACK of NEWLEADER: the leader's history is on disk, and then the new epoch.
    private func acknowledgesHistory(
        _ epoch: Epoch, _ link: Link, _ disk: Disk, _ fail: Fail
    ) {
        let server = link.from
        // The second ACK answers UPTODATE and contains nothing new.
        guard synchronized.insert(link.connection).inserted else { return }
        if disk.acceptedEpoch != epoch {
            fail("S11: \(server) follows into epoch \(epoch), but accepted \(disk.acceptedEpoch)")
        }
        if disk.currentEpoch != epoch {
            fail("S13: \(server) acknowledges epoch \(epoch), its disk is in \(disk.currentEpoch)")
        }
        if let undurable = disk.undurable {
            fail("S13: \(server) acknowledges the history of epoch \(epoch) without \(undurable)")
        }
        if let wanted = initial[epoch], disk.last < wanted {
            fail("S13: \(server) acknowledges \(wanted), its disk ends at \(disk.last)")
        }
        if let wanted = offered[link.connection], disk.last < wanted {
            fail("S13: \(server) acknowledges \(wanted), its disk ends at \(disk.last)")
        }
        owners[epoch, default: []].insert(server)
    }

    /// Checks a learner that begins to serve clients.
    func serves(_ server: ServerID, delivered: Zxid, _ fail: Fail) {
        guard let wanted = due[server], delivered < wanted else { return }
        fail("S19: \(server) serves at \(delivered), but \(wanted) was announced as committed")
    }

    /// Checks a learner that has delivered all transactions up to `zxid`.
    func delivers(_ server: ServerID, _ zxid: Zxid, _ fail: Fail) {
        if zxid > highest, !zxid.isEpochStart {
            fail("S10: \(server) delivers \(zxid), but only \(highest) is committed")
        }
    }

    // MARK: Leaders

    private func checkLeader(
        _ packet: QuorumPacket, _ link: Link, _ disk: Disk,
        _ governing: (Zxid) -> [Membership], _ fail: Fail
    ) {
        let leader = link.from
        switch packet.kind {
        case .leaderInfo:
            if disk.acceptedEpoch != packet.zxid.epoch {
                fail(
                    "S11: \(leader) offers epoch \(packet.zxid.epoch), its disk has accepted"
                        + " \(disk.acceptedEpoch)")
            }
        case .newLeader:
            offered[link.connection] = committed[link.connection]
            offersHistory(packet.zxid.epoch, leader, disk, governing, fail)
        default: welcomes(disk.currentEpoch, link, governing, fail)
        }
    }

    /// Checks NEWLEADER: a majority of the voters follows the leader and has no newer history.
    private func offersHistory(
        _ epoch: Epoch, _ leader: ServerID, _ disk: Disk,
        _ governing: (Zxid) -> [Membership], _ fail: Fail
    ) {
        if disk.currentEpoch != epoch {
            fail("S11: \(leader) leads into epoch \(epoch), its disk is in \(disk.currentEpoch)")
        }
        guard initial[epoch] == nil else { return }
        initial[epoch] = disk.last
        let own = Standing(epoch: disk.formerEpoch, last: disk.last)
        var voters = Set((promises[epoch] ?? [:]).filter { $0.value <= own }.keys)
        voters.insert(leader)
        for membership in governing(epoch.start) where !membership.isMajority(voters) {
            fail("S16: \(leader) leads into epoch \(epoch), but voters have newer history")
        }
    }

    /// Checks UPTODATE: a quorum has the leader's history, and the learner has received all commits
    /// that the leader has announced.
    private func welcomes(
        _ epoch: Epoch, _ link: Link, _ governing: (Zxid) -> [Membership], _ fail: Fail
    ) {
        let sent = committed[link.connection] ?? .zero
        due[link.to] = sent
        let known = max(sent, bases[link.connection] ?? .none)
        if let wanted = toldBeforeWelcome[link.connection] ?? told[link.from], known < wanted {
            fail(
                "S19: \(link.from) lets \(link.to) serve, which knows \(known), but announced"
                    + " \(wanted) as committed")
        }
        guard established.insert(epoch).inserted else { return }
        highest = max(highest, initial[epoch] ?? .zero)
        let servers = (owners[epoch] ?? []).union([link.from])
        for membership in governing(epoch.start) where !membership.isMajority(servers) {
            fail("S17: \(link.from) leads \(epoch), but only \(servers.sorted()) have its history")
        }
    }

    /// Records a new leader.
    ///
    /// A leader that is a quorum by itself sends no UPTODATE first.
    func leads(_ epoch: Epoch, with last: Zxid) {
        if established.insert(epoch).inserted { highest = max(highest, last) }
    }

    /// Records a commit of a leader that is the only voter of its list, and may have no link to tell it on.
    func commitsAlone(_ zxid: Zxid) { highest = max(highest, zxid) }

    /// Records a leader that is the only voter of its list, and so proposes before any NEWLEADER.
    func leadsAlone(_ epoch: Epoch, with last: Zxid) {
        initial[epoch] = last
        leads(epoch, with: last)
    }

    /// Checks a leader that has delivered all transactions up to `zxid`.
    ///
    /// Without followers a leader commits them without sending a packet.
    func delivers(
        _ leader: ServerID, leading zxid: Zxid, governing: (Zxid) -> [Membership],
        copies: () -> [(server: ServerID, last: Zxid)], _ fail: Fail
    ) {
        guard zxid > highest, !zxid.isEpochStart else { return }
        highest = zxid
        checkCommit(zxid, by: leader, governing, copies, fail)
    }

    /// Checks COMMIT and INFORM: each configuration that governs the transaction has a quorum of
    /// copies on disk.
    private func checkCommit(
        _ zxid: Zxid, by leader: ServerID, _ governing: (Zxid) -> [Membership],
        _ copies: () -> [(server: ServerID, last: Zxid)], _ fail: Fail
    ) {
        guard zxid > lastCommit else { return }
        lastCommit = zxid
        let servers = Set(copies().filter { $0.last >= zxid }.map(\.server))
        for membership in governing(zxid) where !membership.isMajority(servers) {
            fail(
                "S17: \(leader) commits \(zxid) with copies at \(servers.sorted()), no"
                    + " quorum of configuration \(Zxid(membership.version))")
        }
    }

    private func note(_ zxid: Zxid, _ link: Link) {
        committed[link.connection] = max(committed[link.connection] ?? .zero, zxid)
    }
}

extension Membership {
    /// Returns whether `servers` contains a majority of the voters.
    func isMajority(_ servers: Set<ServerID>) -> Bool {
        voters.count(where: servers.contains) > voters.count / 2
    }
}
