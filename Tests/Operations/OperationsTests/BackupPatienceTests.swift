import Ensembles
import Testing

@testable import EnsembleDoctor

struct BackupPatienceTests {
    /// Returns after how many seconds a command gives up on a report; nil if it waits for a day.
    private func end(outdated: Int32? = nil, _ change: (inout BackupReport) -> Void) -> Int? {
        var report = BackupReport(folder: nil, at: 100_000)
        (report.pid, report.isRunning, report.written) = (7, true, 100_000)
        change(&report)
        var patience = BackupPatience(outdated: outdated)
        return stride(from: 0, to: 86_400, by: 10).first {
            !patience.lasts(report, after: Double($0))
        }
    }

    @Test func `only a backup that works is awaited without a limit`() {
        #expect(end { $0.isCopying = true } == nil)
        #expect(end { $0.isRunning = false } == 10)
        #expect(end { $0.problem = "no leader" } == 70)
        #expect(end { ($0.isCopying, $0.written) = (true, 0) } == 70)
        #expect(end { ($0.isCopying, $0.problem) = (true, "the connection was closed") } == 690)
        #expect(end(outdated: 7) { _ in } == 690)
    }
}
