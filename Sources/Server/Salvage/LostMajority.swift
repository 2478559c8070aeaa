import AviaryMutants
package import AviaryRecords
import Configuration

/// Decides with which history an ensemble continues after a majority of its disks is lost, and what
/// that history may lack.
///
/// The best history is the one that an election would choose among the disks that are left.
///
/// **Each acknowledged write that a history lacks comes after its end.** Let the history end in
/// epoch E. Its leader proposed only when a quorum had everything that the leader began with. A
/// write that was committed before, was on a quorum, so the leader of E found it there and began
/// with it. A write that was committed later comes from a leader that found the beginning of E on
/// that quorum, so all that it adds has the epoch E or a later one. And within an epoch no history
/// has a gap. This holds for every disk, at any earlier moment too, and so for copies.
///
/// **Nothing is missing if no quorum was lost as a whole.** Then each acknowledged write is on one
/// of the disks that are left, and an election prefers a history that has all of them. While the
/// members change, this must be true of the old and of the new ones: the disks do not tell whether
/// the change came into force.
package struct LostMajority: Equatable, Sendable {
    /// The reasons not to recover.
    package enum Refusal: Error, Equatable, Sendable {
        /// A server serves clients, which it does only with a majority.
        case serves
        /// No history can be read.
        case nothingLeft
        /// These servers have everything, and are a majority. They only need to start.
        case startable([ServerID])
        /// These servers are not members.
        case unknown([ServerID])
        /// These servers were given up, but answer.
        case alive([ServerID])
        /// These servers were given up, but their disks can be read.
        case readable([ServerID])
        /// The disks of all these servers cannot be read, and not all of them were given up.
        case missing([ServerID])
        /// Servers that were given up are back, so that a majority has everything. An interrupted
        /// recovery has already given its history to `replaced`.
        case returned(replaced: [ServerID])
    }

    /// A recovery that was interrupted after all new data was written.
    package struct Attempt: Equatable, Sendable {
        /// Its data loss report.
        package var report: DataLossReport
        /// The latest epoch that it knew of; the new history ends in a later one.
        package var latestEpoch: Epoch

        package init(report: DataLossReport, latestEpoch: Epoch) {
            self.report = report
            self.latestEpoch = latestEpoch
        }

        /// Whether this attempt has written a history, and not a leader of the former members.
        ///
        /// The first leader of a restored history skips epochs too, but writes other transactions.
        package func hasWritten(_ remains: Remains) -> Bool {
            let distance = Int64(remains.last.epoch.rawValue) - Int64(latestEpoch.rawValue)
            // Releases that have noted no epoch have not marked their transactions either.
            return distance >= Int64(Epoch.stepOfRestoration)
                && (remains.isRestored || latestEpoch == .zero)
        }
    }

    /// The members that the servers' own files name as those in force.
    package var inForce: [Membership]
    /// The histories that can be read.
    package var remains: [Remains]
    /// Whether any server serves clients.
    package var isServing: Bool
    /// The servers that run somewhere, although their disks cannot be read here.
    package var answering: Set<ServerID>
    /// The servers whose hosts cannot be reached, also those that are no members yet.
    ///
    /// They cannot get the history that the others continue with, so the operator must give them up.
    package var unreachable: Set<ServerID>
    /// The attempt that goes on; nil if this is the first one.
    ///
    /// A server that has its new data looks as if nothing had ever been lost.
    package var attempt: Attempt?

    package init(
        inForce: [Membership], remains: [Remains], isServing: Bool = false,
        answering: Set<ServerID> = [], unreachable: Set<ServerID> = []
    ) {
        self.inForce = inForce
        self.remains = remains
        self.isServing = isServing
        self.answering = answering
        self.unreachable = unreachable
    }

    /// The servers whose disks cannot be read, ascending.
    package var missing: [ServerID] {
        let readable = Set(remains.compactMap(\.server))
        return unreachable.union(members).subtracting(readable).sorted()
    }

    /// Returns the data loss report of a recovery without the `lost` servers.
    ///
    /// - Throws: The reason why the ensemble must not be recovered, or not without these servers.
    package func report(without lost: Set<ServerID>) throws(Refusal) -> DataLossReport {
        if let replaced = replacedInVain { throw .returned(replaced: replaced) }
        if isServing { throw .serves }
        guard let source else { throw .nothingLeft }
        let best = remains[source]
        if let attempt, attempt.hasWritten(best) {
            try check(lost)
            var report = attempt.report
            (report.source, report.isRepeated) = (source, true)
            return report
        }
        if isWhole { throw .startable(members.filter(intact.contains)) }
        let governing = governing(after: best)
        let intact = intact
        try check(lost)
        let laterMembers = inForce.map { Zxid($0.version) }.filter {
            $0 > best.last && !$0.isEpochStart
        }.max()
        let isProven =
            !governing.isEmpty && laterMembers == nil
            && governing.allSatisfy { members in
                !isQuorum(Set(members.voters).subtracting(intact), of: members)
            }
        return DataLossReport(
            source: source, last: best.last, time: best.time, isComplete: isProven,
            laterLeader: laterLeader(than: best), laterMembers: laterMembers,
            partlyThrough: best.partlyThrough)
    }

    /// Returns the report for a copy, which lacks all that the original has written since.
    package func reportOfCopy() throws(Refusal) -> DataLossReport {
        guard let source else { throw .nothingLeft }
        let best = remains[source]
        return DataLossReport(
            source: source, last: best.last, time: best.time, isComplete: false,
            laterLeader: laterLeader(than: best), laterMembers: nil,
            partlyThrough: best.partlyThrough)
    }

    /// The servers whose whole history can be read.
    ///
    /// One that has the history of an interrupted recovery has lost that of the former members.
    private var intact: Set<ServerID> {
        let whole = remains.filter {
            $0.damage == nil && !$0.isRejected && attempt?.hasWritten($0) != true
        }
        return Set(whole.compactMap(\.server))
    }

    /// Whether a majority has every acknowledged write.
    private var isWhole: Bool {
        guard let source else { return false }
        let governing = governing(after: remains[source])
        let intact = intact
        return !governing.isEmpty && governing.allSatisfy { isQuorum(intact, of: $0) }
    }

    /// The servers that have the history of an interrupted recovery, although a majority has the former one;
    /// nil if the recovery has to go on.
    private var replacedInVain: [ServerID]? {
        guard let attempt, attempt.latestEpoch > .zero else { return nil }
        var former = self
        former.remains.removeAll(where: attempt.hasWritten)
        guard isServing || (former.isWhole && !former.canElect(without: attempt.report.last)) else {
            return nil
        }
        return remains.filter(attempt.hasWritten).compactMap(\.server).sorted()
    }

    /// Returns whether servers that lack a transaction are a majority.
    ///
    /// Disks can come back from older images. A backup that has the transaction does not vote.
    private func canElect(without zxid: Zxid) -> Bool {
        guard let source else { return false }
        let behind = Set(remains.filter { $0.last < zxid }.compactMap(\.server))
        return governing(after: remains[source]).contains { isQuorum(behind, of: $0) }
    }

    /// All members that any server knows, ascending.
    private var members: [ServerID] {
        guard let source else { return Set(inForce.flatMap(\.members).map(\.id)).sorted() }
        return Set(governing(after: remains[source]).flatMap(\.members).map(\.id)).sorted()
    }

    private func check(_ lost: Set<ServerID>) throws(Refusal) {
        let missing = missing
        let strangers = lost.subtracting(members).subtracting(unreachable).sorted()
        guard strangers.isEmpty else { throw .unknown(strangers) }
        let alive = lost.intersection(answering).sorted()
        guard alive.isEmpty else { throw .alive(alive) }
        let readable = lost.subtracting(missing).sorted()
        guard readable.isEmpty else { throw .readable(readable) }
        guard lost.count == missing.count else { throw .missing(missing) }
    }

    /// The index of the best history.
    ///
    /// A backup has only committed transactions, so it wins if it reaches further.
    private var source: Int? {
        if Mutant.anyDiskRecovered.isOn { return remains.indices.first }
        var best: Int?
        for (place, each) in remains.enumerated() where each.epoch != nil {
            if let best, !each.isBetter(than: remains[best]) { continue }
            best = place
        }
        for (place, each) in remains.enumerated() where each.epoch == nil {
            if let best, each.last <= remains[best].last, !remains[best].isRejected { continue }
            best = place
        }
        return best
    }

    /// Returns the members that can have decided about writes after the end of a history.
    ///
    /// These are the ones in force at its end, and all later ones that any file names.
    private func governing(after end: Remains) -> [Membership] {
        var known: [Int64: Membership] = [:]
        for members in end.members + inForce { known[members.version] = members }
        let settled =
            inForce.map(\.version).filter { Zxid($0) <= end.last }
            + end.members.filter(end.isSettled).map(\.version)
        let first = settled.max() ?? .min
        return known.values.filter { $0.version >= first }.sorted { $0.version < $1.version }
    }

    private func isQuorum(_ servers: Set<ServerID>, of members: Membership) -> Bool {
        QuorumMargin(members, synced: servers).mayFail != nil
    }

    private func laterLeader(than end: Remains) -> DataLossReport.Promise? {
        let promises = remains.compactMap { each in
            each.server.flatMap { server in
                each.promised.map { DataLossReport.Promise(server: server, epoch: $0) }
            }
        }
        let latest = promises.max { $0.epoch < $1.epoch }
        guard let latest, latest.epoch > max(end.epoch ?? .zero, end.last.epoch) else { return nil }
        return latest
    }
}
