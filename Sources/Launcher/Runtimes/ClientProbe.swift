// A test client that writes during a change and measures what clients experience.

internal import AviaryClient
import AviaryRecords
internal import EnsemblePlan
internal import Ensembles
import Formats
import Reconciler
internal import Synchronization
import SystemCalls

/// The measurements of the test client.
package struct ProbeReport: Equatable, Sendable {
    /// Acknowledged writes.
    package var writes = 0
    /// Writes that failed, or whose result is unknown.
    package var failures = 0
    /// Sessions that expired.
    package var sessionsLost = 0
    /// The longest time without an acknowledged write during the change, in seconds.
    package var longestGap = 0.0
    /// The step that was performed then, for example "restart server 3"; nil before the first one.
    package var longestGapStep: String?
    /// The longest such time since one of Aviary's servers leads; nil if that was not watched.
    package var longestGapLedByAviary: Double?
    /// Whether the test client has no permission to write, so that nothing was measured.
    package var isRefused = false
    /// The connections of applications that the servers have dropped; nil if they do not count them.
    package var droppedConnections: Int?

    /// Whether no write was answered, neither by an acknowledgement nor by the refusal of an ACL.
    var isUnanswered: Bool { writes == 0 && !isRefused }

    /// The measurements in one line.
    package var text: String {
        if isRefused, writes == 0 {
            return
                "test client: it may not create a znode at /, so nothing was measured"
        }
        let lost = sessionsLost == 0 ? "" : ", \(sessionsLost.counted("session")) expired"
        let failed =
            failures == 0
            ? "none failed"
            : "\(failures) lost their connection"
        return
            "test client: \(writes.counted("write")) succeeded, \(failed)\(lost), longest pause "
            + "\(Int((longestGap * 1000).rounded())) ms"
    }
}

/// The results of the writes, measured from the first attempt on.
struct ProbeTimeline {
    private(set) var report = ProbeReport()
    private var lastSuccess: Double
    private var endedAt: Double?
    /// The present step.
    private var step: String?
    /// The first step that has begun since the last acknowledgement, and so can explain a pause.
    private var stepSinceSuccess: String?
    /// When one of Aviary's servers was first seen leading.
    private var ledByAviarySince: Double?

    /// Starts the measurement: the wait for the first acknowledgement also counts.
    init(at now: Double) { lastSuccess = now }

    var isOver: Bool { endedAt != nil }

    mutating func began(_ step: String) {
        self.step = step
        stepSinceSuccess = stepSinceSuccess ?? step
    }

    /// Measures from now on also how long clients wait while Aviary leads.
    mutating func aviaryLeads(at now: Double) { ledByAviarySince = ledByAviarySince ?? now }

    mutating func succeeded(at now: Double) {
        report = report(until: now)
        lastSuccess = now
        stepSinceSuccess = nil
        report.writes += 1
    }

    /// The measurements, with a wait that has lasted until now.
    private func report(until now: Double) -> ProbeReport {
        var report = report
        if let ledByAviarySince {
            let gap = now - max(lastSuccess, ledByAviarySince)
            report.longestGapLedByAviary = max(report.longestGapLedByAviary ?? 0, gap)
        }
        guard now - lastSuccess > report.longestGap else { return report }
        report.longestGap = now - lastSuccess
        report.longestGapStep = stepSinceSuccess ?? step
        return report
    }

    mutating func refused() { report.isRefused = true }

    mutating func failed(isSessionLost: Bool) {
        report.failures += 1
        if isSessionLost { report.sessionsLost += 1 }
    }

    /// Ends the measurement; a write that is still in progress also counts.
    mutating func end(at now: Double) { endedAt = endedAt ?? now }

    /// The measurements, with a last wait that had not ended.
    var result: ProbeReport { endedAt.map { report(until: $0) } ?? report }
}

/// Writes to an ephemeral znode from `init` until `end`.
///
/// It has a thread of its own, because it must not measure the waits of the launcher.
final class ClientProbe: Sendable {
    private static let pauseMilliseconds = 5
    /// All test clients share this znode, because servers keep metrics for each name below the root.
    private static let path: Path = "/aviary-probe"
    private let state = Mutex(ProbeTimeline(at: MonotonicClock.seconds()))
    private let task: Mutex<Task<Void, Never>?> = Mutex(nil)
    private let thread = OwnThread("test client")

    /// Starts to write, with a credential that the ACL of the root znode may require.
    init(_ access: EnsembleAccess) {
        let running = Task.detached(executorPreference: thread) { [self] in
            while await write(VerifiedSession(access)) {}
        }
        task.withLock { $0 = running }
    }

    /// Notes the step of the change that begins now.
    func began(_ step: ChangeStep) { state.withLock { $0.began(step.text) } }

    /// Notes that one of Aviary's servers leads now.
    func aviaryLeads() { state.withLock { $0.aviaryLeads(at: MonotonicClock.seconds()) } }

    /// Waits until a server has answered a write, or the time is over, or `isInterrupted`.
    func awaitFirstAnswer(seconds: Double, unless isInterrupted: () -> Bool) async {
        let end = MonotonicClock.seconds() + seconds
        while state.withLock({ $0.report.isUnanswered }), MonotonicClock.seconds() < end,
            !isInterrupted()
        {
            await thread.sleep(milliseconds: ClientProbe.pauseMilliseconds)
        }
    }

    /// Stops writing, and returns the measurements.
    func end() async -> ProbeReport {
        state.withLock { $0.end(at: MonotonicClock.seconds()) }
        let running = task.withLock { $0 }
        await running?.value
        return state.withLock { $0.result }
    }

    /// Writes until the session ends; returns whether to open another session.
    private func write(_ session: VerifiedSession) async -> Bool {
        var client: ZooKeeperClient?
        do throws(ZooKeeperError) {
            let granted = try await session.connected(within: .seconds(6))
            try await Self.write(by: granted)
            client = granted
            state.withLock { $0.succeeded(at: MonotonicClock.seconds()) }
        } catch {
            if error.code == .noAuth || error.code == .quotaExceeded {
                state.withLock { $0.refused() }
            }
        }
        while let client, !state.withLock({ $0.isOver }) {
            do {
                try await Self.write(by: client)
                state.withLock { $0.succeeded(at: MonotonicClock.seconds()) }
            } catch {
                let isLost = error.code == .sessionExpired
                state.withLock { $0.failed(isSessionLost: isLost) }
                if isLost || error.code.isRefusedLogin { break }
            }
            await thread.sleep(milliseconds: ClientProbe.pauseMilliseconds)
        }
        await session.close()
        if client == nil { await thread.sleep(milliseconds: ClientProbe.pauseMilliseconds) }
        return !state.withLock { $0.isOver }
    }

    /// Makes one write.
    ///
    /// The znode goes when the session of its creator ends.
    private static func write(by client: ZooKeeperClient) async throws(ZooKeeperError) {
        do { try await client.setData(path, data: []) } catch {
            guard error.code == .noNode else { throw error }
            _ = try await client.create(path, data: [], mode: .ephemeral)
        }
    }
}
