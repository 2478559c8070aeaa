import AviaryRecords
import EnsemblePlan
import Testing

@testable import Commands

@Test func `the progress line shows how many transactions a joining server is behind`() {
    let step = ChangeStep.awaitSync(ServerID(4))
    let text = "  wait until server 4 has all data of the leader"
    #expect(ChangeProgressView.awaited(step, lag: nil) == text)
    #expect(ChangeProgressView.awaited(step, lag: 0) == text)
    #expect(ChangeProgressView.awaited(step, lag: 1) == text + ", 1 transaction behind")
    #expect(ChangeProgressView.awaited(step, lag: 30_000) == text + ", 30000 transactions behind")
}
