import AviaryRecords
import Configuration
import Testing

@testable import Quorum

/// 100,000 seconds after the beginning of 2026.
private let clock: Int64 = 1_767_225_600_000 + 100_000_000

private func history(current: Int32, accepted: Int32, clock: Int64?) -> History {
    var disk = QuorumHistory(
        lastLogged: zxid(1001, 1), acceptedEpoch: Epoch(accepted), currentEpoch: Epoch(current))
    disk.restoredClock = clock
    return History(disk, settings: settings(1))
}

@Test func theFirstLeaderOfARestoredHistoryTakesItsEpochFromTheClock() {
    let restored = history(current: 1001, accepted: 1001, clock: clock)
    #expect(restored.nextEpoch(at: 0) == Epoch(100_000))
    #expect(restored.nextEpoch(at: 7000) == Epoch(100_007))
    // A promise counts more than a clock that is behind.
    let promised = history(current: 1001, accepted: 200_000, clock: clock)
    #expect(promised.nextEpoch(at: 0) == Epoch(200_001))
}

@Test func laterLeadersAndOtherHistoriesCountEpochsOneByOne() {
    #expect(history(current: 1001, accepted: 1001, clock: nil).nextEpoch(at: 0) == Epoch(1002))
    var led = history(current: 1001, accepted: 1001, clock: clock)
    led.accept(Epoch(1002))
    led.enter(Epoch(1002))
    #expect(led.nextEpoch(at: 0) == Epoch(1003))
}

@Test func `a leader begins no lower epoch than a restore has noted`() {
    var disk = QuorumHistory(
        lastLogged: zxid(1001, 1), acceptedEpoch: Epoch(1001), currentEpoch: Epoch(1001))
    disk.lowestNextEpoch = Epoch(100_500)
    #expect(History(disk, settings: settings(1)).nextEpoch(at: 0) == Epoch(100_500))
    disk.restoredClock = clock
    var restored = History(disk, settings: settings(1))
    #expect(restored.nextEpoch(at: 0) == Epoch(100_500))
    #expect(restored.nextEpoch(at: 600_000) == Epoch(100_600))
    restored.accept(Epoch(100_700))
    #expect(restored.nextEpoch(at: 0) == Epoch(100_701))
}

@Test func `the epoch of a recovery is never above the promised one`() {
    var disk = QuorumHistory(
        lastLogged: zxid(3, 1), acceptedEpoch: Epoch(3), currentEpoch: Epoch(3))
    // The file is left from the data of another ensemble.
    disk.firstEpoch = Epoch(1001)
    var history = History(disk, settings: settings(1))
    #expect(history.firstEpoch == .zero)
    let learned = [4, 3, 3, 2].map { history.learn(firstEpoch: Epoch($0)) }
    #expect(learned == [false, true, false, false] && history.firstEpoch == Epoch(3))
}

@Test func `ids from the network cannot fill the memory or the log`() {
    var context = PeerContext(
        settings: settings(1), history: history(current: 1001, accepted: 1001, clock: nil),
        membership: Membership(version: 0, members: [1, 2, 3].map { member($0) }), lastSeen: nil,
        isReadable: { _ in true })
    let reported = (10..<2000).filter { context.isNewStranger(ServerID($0)) }
    #expect(reported.count == 512)
}
