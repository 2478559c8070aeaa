import AviaryRecords
import Testing

@testable import Quorum

// What a server concludes about its disk, its links, and the leaders that it has missed.

@Test func `a link is slow only if it was once much faster`() {
    var (far, near) = (LinkDelay(usual: 180), LinkDelay(usual: 1))
    for beat in Int64(1)...40 {
        #expect(!near.isSlow)
        far.count(delay: 200, interval: 50, now: beat * 50)
        near.count(delay: 200, interval: 50, now: beat * 50)
    }
    #expect(near.isSlow && !far.isSlow)
    var healed = near
    for _ in 1...20 { healed.count(delay: 0, interval: 50, now: 3000) }
    #expect(!healed.isSlow)
    near.count(delay: 200, interval: 50, now: 3_700_000)
    #expect(!near.isSlow && near.usual == nil)
}

@Test func `one long sync makes no slow disk`() {
    var disk = SyncTimes()
    disk.update(isDurable: false, now: 0)
    #expect(!disk.hangs(now: 999) && disk.hangs(now: 1000))
    disk.synced(now: 2000)
    #expect(!disk.isSlow(now: 2000))
    disk.update(isDurable: false, now: 3000)
    disk.synced(now: 3200)
    #expect(disk.isSlow(now: 3200) && !disk.isSlow(now: 70_000))
}

@Test func `two incidents in a short time are a fault for a short time`() {
    var pauses = Incidents()
    pauses.add(now: 0)
    pauses.add(now: 20_000)
    #expect(!pauses.areFrequent(now: 20_000))
    pauses.add(now: 25_000)
    #expect(pauses.areFrequent(now: 34_000) && !pauses.areFrequent(now: 35_000))
}

@Test func `connections continue only through epochs that have logged moves`() {
    let fifth = LoggedMoves(leading: Epoch(5), from: Epoch(3), known: nil)
    #expect([2, 3, 5, 6].map { fifth.continues(Epoch($0)) } == [false, true, true, false])
    #expect(LoggedMoves(leading: Epoch(7), from: Epoch(5), known: fifth).continues(Epoch(3)))
    #expect(!LoggedMoves(leading: Epoch(7), from: Epoch(6), known: fifth).continues(Epoch(5)))
    let earlier = QuorumPacket(.upToDate, zxid: .none, data: QuorumPacket.loggedMovesMark)
    let observed = LoggedMoves(earlier, Epoch(5), isObserver: false)
    #expect([3, 4, 5].map { observed?.continues(Epoch($0)) } == [false, true, false])
    let present = QuorumPacket(.upToDate, zxid: Epoch(3).start, data: QuorumPacket.loggedMovesMark)
    for isObserver in [false, true] {
        let moves = LoggedMoves(present, Epoch(5), isObserver: isObserver)
        #expect([3, 5].map { moves?.continues(Epoch($0)) } == [true, !isObserver])
    }
    #expect(LoggedMoves(QuorumPacket(.upToDate, zxid: .none), Epoch(5), isObserver: false) == nil)
}
