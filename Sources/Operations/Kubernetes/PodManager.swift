import AviaryRecords
import Messages
import Runtimes
import ServerDriver
import SystemCalls

/// Does the duties of a pod beside its server, and ends the server.
///
/// A pod that is told to end first hands over the leadership, then leaves the service, then closes.
final class PodManager {
    /// The seconds that probes and kube-proxy need until no new client comes to a pod.
    private static let drainSeconds = 4.0
    /// The seconds without a leader after which a pod reports its volume; after twice as many, the reason.
    private static let leaderlessSeconds = 3.0
    /// The seconds that a new pod may need to find its first leader, also by DNS.
    private static let startSeconds = 45.0
    private static let handOverCountMax = 5
    /// The seconds without a leader after which there is no quorum left to protect.
    private static let electionSeconds = 20.0

    private let context: PodContext
    private let leader: PodLeader
    /// The identity with which the server has started.
    private let identity: String?
    private var leaderlessSince: Double?
    private var drainingSince: Double?
    private var handOverCount = 0
    /// Why the terminating pod serves on.
    private(set) var hold: PodHold?
    /// Whether the pod exits whatever the others do from now on.
    private var isReleased = false
    private var hasHadLeader = false
    /// When the record may be written again.
    private var nextWrite = 0.0
    private var pod: Pod { context.pod }
    private var control: ServerControl { context.control }

    init(_ context: PodContext, _ leader: PodLeader, identity: String?) {
        (self.context, self.leader, self.identity) = (context, leader, identity)
    }

    /// Does what is due; returns the milliseconds until the next call.
    func pass(isTerminating: Bool) async -> Int {
        guard let standing = control.standing() else {
            if isTerminating { control.stop() }
            return 50
        }
        let duties = PodDuties(pod: pod, standing: standing, cluster: context.watch.state)
        context.watch.resolve(standing.members)
        if isTerminating, await leave(duties) { return 200 }
        control.objection = drainingSince == nil ? duties.objection : "the pod terminates"
        await keepRecord(duties)
        guard standing.isLeader else {
            await leader.rest()
            return hold == nil ? 200 : 500
        }
        return await leader.pass(duties) ?? 200
    }

    /// Takes the next step of a terminating pod; returns true if it has handed over.
    private func leave(_ duties: PodDuties) async -> Bool {
        guard !duties.awaitsRemoval else {
            drainingSince = nil
            if duties.standing.hasLeader { context.ending.postpone() }
            context.events.state(
                .info, "Leaving", "\(pod.name) goes on until it is no member any more")
            return false
        }
        if holds(duties) {
            drainingSince = nil
            return false
        }
        if duties.standing.isLeader, handOverCount < PodManager.handOverCountMax,
            await leader.handOver(duties)
        {
            handOverCount += 1
            // The next pass must not see the old leader.
            _ = control.standing()
            return true
        }
        let now = context.thread.now
        drainingSince = drainingSince ?? now
        if now - (drainingSince ?? now) >= PodManager.drainSeconds || !duties.hasOtherServers {
            if duties.cluster.searchMilliseconds > 0 {
                control.prolongSessions(by: duties.cluster.searchMilliseconds)
                await context.thread.sleep(milliseconds: 200)
            }
            control.stop()
        }
        return false
    }

    /// Returns whether the terminating pod serves on; it asks until its last moment.
    private func holds(_ duties: PodDuties) -> Bool {
        let now = context.thread.now
        let hasQuorum = hasHadLeader && now - (leaderlessSince ?? now) < PodManager.electionSeconds
        // Without the API server, its last answer counts: an error does not say that all pods exit.
        if !duties.mayHold || !hasQuorum { isReleased = true }
        let before = hold
        hold =
            isReleased
            ? nil
            : duties.hold(
                synced: leader.synced(duties.standing.members), now: MonotonicClock.seconds())
        guard let hold else { return false }
        context.ending.postpone()
        // During a hand-over, no server is up to date for a moment.
        guard hold == before else { return true }
        if case .quorum = hold {
            context.events.state(.warning, "Holding", hold.text(about: pod, duties.cluster.set))
        } else {
            context.events.state(.info, "Waiting", hold.text(about: pod, duties.cluster.set))
        }
        return true
    }

    private func keepRecord(_ duties: PodDuties) async {
        let (now, standing) = (context.thread.now, duties.standing)
        leaderlessSince = standing.hasLeader ? nil : leaderlessSince ?? now
        hasHadLeader = hasHadLeader || standing.hasLeader
        let waited = now - (leaderlessSince ?? now)
        // A server with a leader has data, and its volume need not be read five times a second.
        guard
            let volume = standing.hasLeader
                ? VolumeFacts(hasData: true) : try? context.volume.facts()
        else { return }
        if duties.mustRestart(from: identity, hasData: volume.hasData) {
            context.events.state(.info, "Restarting", "\(pod.name) restarts for another history")
            return control.stop()
        }
        let isLost =
            duties.cluster.record.map { $0.hasLostMajority(of: $0.members ?? standing.members) }
            ?? false
        if waited
            > (hasHadLeader || isLost ? 2 * PodManager.leaderlessSeconds : PodManager.startSeconds),
            drainingSince == nil
        {
            context.events.state(.error, "NoQuorum", duties.leaderlessReason.plainText)
        }
        guard standing.hasLeader || waited > PodManager.leaderlessSeconds else { return }
        let beginsAnew = !volume.hasData && duties.beginsAnew
        await write(duties) { [identity, pod] record in
            if beginsAnew, record == duties.cluster.record {
                record = ClusterRecord()
                return
            }
            // The data is older than the record: the chart was installed anew, or replaces another one.
            if record.members == nil, volume.hasData {
                (record.members, record.identity) = (standing.members, identity)
            }
            guard record.identity == identity else { return }
            let report: ClusterRecord.Report =
                volume.hasData ? .data(last: standing.last) : .empty(token: volume.token)
            record.reports[pod.id] = standing.hasLeader ? nil : report
        }
    }

    /// Changes the record, if the change makes a difference to the last known one.
    private func write(_ duties: PodDuties, _ change: (inout ClusterRecord) -> Void) async {
        guard let old = duties.cluster.record, duties.cluster.isCurrent,
            context.thread.now >= nextWrite
        else { return }
        var new = old
        change(&new)
        guard new.data != old.data else { return }
        do throws(LauncherError) { try await context.api.updateRecord(of: pod, change) } catch {
            context.events.state(
                .warning, "Waiting", "\(pod.recordName) is behind: \(error.description)")
            nextWrite = context.thread.now + 5
        }
    }
}
