import AviaryJute
import AviaryRecords
import Testing

@testable import Quorum

/// Two joining servers that have the same id.
struct TwinTests {
    private let ensemble = Ensemble()
    private let leader: Lone

    init() throws {
        for id in [1, 2] as [Int64] {
            ensemble.add(
                Lone(id, config(zxid(1, 1), [1, 2, 3]), log: [write(zxid(1, 9))], epoch: 1))
        }
        ensemble.run(3000)
        leader = try #require(ensemble.peers[ensemble.leaders.first ?? 0])
    }

    private func say(_ packet: QuorumPacket, on link: LinkID) {
        leader.peer.quorumReceived(link, packet.encoded.rawSpan, now: ensemble.now)
    }

    /// Introduces a server on a new link; also returns the links that the leader closes for it.
    private func call(as id: Int64) -> (link: LinkID, closed: [LinkID]) {
        let link = leader.peer.newLink()
        leader.peer.quorumAccepted(link, now: ensemble.now)
        let info = LearnerInfo(server: ServerID(id), configVersion: 0)
        let data = JuteWriter.bytes(capacity: 20) { info.write(to: &$0) }
        say(QuorumPacket(.observerInfo, zxid: .zero, data: data), on: link)
        leader.drain()
        let closed = leader.effects.compactMap {
            if case .quorumClose(let link) = $0 { link } else { nil }
        }
        ensemble.run(10)
        return (link, closed)
    }

    private var warningCount: Int { ensemble.trace.count { $0.contains("Two servers join") } }

    @Test func `one stays connected, and the leader warns once that it is alive`() {
        let (first, second, third) = (call(as: 4), call(as: 4), call(as: 4))
        #expect(second.closed == [first.link] && third.closed == [third.link] && warningCount == 0)
        ensemble.run(200)
        say(QuorumPacket(.ackEpoch, zxid: .zero, data: [0, 0, 0, 0]), on: second.link)
        for _ in 0..<2 {
            let next = call(as: 4)
            #expect(next.closed == [next.link] && warningCount == 1)
        }
    }

    @Test func `a server that has only lost its links gets in after their timeout`() {
        for _ in 0..<3 { _ = call(as: 4) }
        ensemble.run(5000)
        #expect(call(as: 4).closed == [] && warningCount == 0)
    }

    @Test func `a member always replaces its older link`() {
        let (_, second, third) = (call(as: 3), call(as: 3), call(as: 3))
        #expect(third.closed == [second.link])
    }
}
