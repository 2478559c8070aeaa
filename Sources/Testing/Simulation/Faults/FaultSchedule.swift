import AviaryRecords

/// The kinds of faults in a run.
package enum Fault: String, CaseIterable, Sendable {
    /// A server crashes.
    case crash
    /// The leader crashes, if there is one.
    case crashLeader
    /// A server crashes shortly after it has sent a certain packet.
    case brokenOff
    /// The power of a disk fails at one of its next changes.
    case powerLoss
    /// One change of a disk fails, because the disk is full or a sync fails.
    case failedWrite
    /// The next sync of a file or of a directory fails.
    case failedSync
    /// One listing of a directory fails, often during a start.
    case failedListing
    /// A disk is full until an operator frees space.
    case fullDisk
    /// The hosts are split into two groups that cannot reach each other, in one direction or in
    /// both.
    case partition
    /// One host receives nothing from another, but can still send to it.
    case deafness
    /// All partitions end.
    case heal
    /// A connection is reset.
    case reset
    /// The network delays some messages for a long time.
    case slowNetwork
    /// Messages from one host to another are slow; some arrive after the receiver's timeout.
    case slowLink
    /// A disk needs a long time to sync.
    case slowDisk
    /// The process of a server stops for a while, and then continues.
    case pause
    /// A snapshot is taken.
    case snapshot
    /// Old snapshots and logs are removed.
    case purge
    /// The wall clock of a server jumps.
    case clockJump
    /// The leader is alone for a while, and returns with transactions that no other server has.
    case strandedLeader
    /// One or two servers lose the others, but not their clients. Some freeze soon afterwards.
    case cutOff
    /// A server restarts, and the members change while the leader synchronizes it.
    case latecomer
    /// Bits of a file change on the disk.
    case flippedBits
    /// The disk writes some data to the wrong place.
    case misdirectedWrite
    /// Whole logs or snapshots are deleted, emptied or exchanged.
    case lostFiles
}

/// A planned crash: the next server that sends a packet of this kind crashes after some more
/// effects.
struct CrashAfterPacket {
    private static let kinds: [QuorumPacket.Kind] = [
        .leaderInfo, .ackEpoch, .diff, .truncate, .snapshot, .newLeader, .ack, .upToDate,
        .proposal, .commit, .commitAndActivate,
    ]
    let kind: QuorumPacket.Kind
    let effects: Int

    init(_ random: inout SeededGenerator) {
        kind = random.pick(CrashAfterPacket.kinds) ?? .ack
        effects = random.number(0...3)
    }
}

/// A fault of a run, with its own random generator.
struct ScheduledFault {
    let fault: Fault
    /// The number of the fault in the run, from 1.
    ///
    /// Omitted faults have numbers too.
    let number: Int
    var random: SeededGenerator
}

/// The faults of one run, which its seed decides.
///
/// Some runs have all kinds of faults, others have many of a few kinds. Each fault has its own
/// generator, so that omitting one fault does not change the others. `Shrinker` depends on this
/// when it shortens a failing run.
struct FaultSchedule {
    private var random: SeededGenerator
    private let mixture: [Fault]
    private let interval: ClosedRange<Int64>
    private let omitted: Set<Int>
    private(set) var count = 0
    /// The faults so far, with their times in microseconds.
    private(set) var history: [(number: Int, fault: Fault, time: Int64)] = []

    /// Creates the schedule of a run.
    ///
    /// `kinds` contains the faults that the simulation supports. A kind that is listed more often
    /// occurs more often.
    init(_ kinds: [Fault], random: SeededGenerator, limits: RunLimits) {
        self.random = random
        self.omitted = limits.omittedFaults
        if self.random.chance(1, in: 3) {
            mixture = kinds
        } else {
            var chosen: [Fault] = []
            for kind in kinds {
                let times = [0, 0, 1, 1, 3][self.random.below(5)]
                chosen += [Fault](repeating: kind, count: times)
            }
            mixture = chosen.isEmpty ? kinds : chosen
        }
        let longest = [300_000, 600_000, 1_200_000][self.random.below(3)] as Int64
        interval = 10_000...longest
    }

    /// Returns the next fault and the pause after it, in microseconds.
    ///
    /// The fault is nil if the limits omit it.
    mutating func next(now: Int64) -> (fault: ScheduledFault?, pause: Int64) {
        count += 1
        var own = random.fork()
        let fault = own.pick(mixture) ?? .crash
        let pause = own.number(interval)
        guard !omitted.contains(count) else { return (nil, pause) }
        history.append((count, fault, now))
        return (ScheduledFault(fault: fault, number: count, random: own), pause)
    }
}
