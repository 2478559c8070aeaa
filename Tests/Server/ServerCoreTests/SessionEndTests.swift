import AviaryJute
import AviaryRecords
import Configuration
import Quorum
import Testing

@testable import ServerCore

/// A session ends only when its end is committed.
///
/// No client or learner is told earlier.
struct SessionEndTests {
    private func take(_ session: SessionID, _ client: RawClient) {
        client.send { writer in
            ConnectRequest(
                lastZxidSeen: .zero, timeout: 10_000, session: session,
                password: SessionPassword.make(for: session), readOnly: false
            ).write(to: &writer)
        }
    }

    private func timeout(_ frame: [UInt8]) throws -> Int32 {
        var reader = JuteReader(frame.rawSpan)
        return try ConnectResponse(from: &reader).timeout
    }

    /// Returns a leader that is a quorum by itself.
    private func leader() throws -> StandaloneServer {
        let server = try StandaloneServer { settings in
            settings.server = ServerID(1)
            settings.keys.standaloneEnabled = false
            settings.quorum = QuorumSettings(myID: ServerID(1))
            let members = [(1, MemberRole.participant), (2, .observer)].map { number, role in
                let place = Endpoint(host: "here", port: UInt16(number))
                return Member(
                    id: ServerID(Int64(number)), quorum: place, election: place, client: nil,
                    role: role)
            }
            settings.membership = Membership(version: 0, members: members)
        }
        server.pass(5000)
        #expect(server.replica.isPrimary)
        return server
    }

    @Test(arguments: [true, false])
    func `a client that asks for an ending session waits until the end is committed`(isAlone: Bool)
        throws
    {
        let server = try isAlone ? StandaloneServer() : leader()
        let first = try server.client()
        server.isDiskHeld = true
        first.send { RequestHeader(xid: Xid(1), type: .closeSession).write(to: &$0) }
        let second = try server.connection()
        let third = try server.connection()
        take(first.session, second)
        take(first.session, third)
        #expect(second.takeFrame() == nil && !second.isClosed)
        server.replica.clientClosed(third.id, server.now)
        server.isDiskHeld = false
        server.perform()
        #expect(try timeout(try #require(second.takeFrame())) == 0)
        #expect(second.isClosed && first.isClosed)
        #expect(third.takeFrame() == nil)
        #expect(server.replica.endWaiters.isEmpty)
        // From now on the answer comes at once.
        let fourth = try server.connection()
        take(first.session, fourth)
        #expect(try timeout(try #require(fourth.takeFrame())) == 0)
    }

    @Test func `a waiting client is disconnected with all others when the leadership ends`() throws
    {
        let server = try leader()
        let first = try server.client()
        server.isDiskHeld = true
        first.send { RequestHeader(xid: Xid(1), type: .closeSession).write(to: &$0) }
        let second = try server.connection()
        take(first.session, second)
        server.replica.peer?.endLeadership(
            .noZxidLeft, now: server.now.monotonicMilliseconds)
        server.replica.settle()
        server.perform()
        #expect(second.isClosed)
        #expect(second.takeFrame() == nil, "the client must ask another server")
        #expect(server.replica.endWaiters.isEmpty)
    }

    @Test func `a learner that asks for an ending session gets one answer for each question`()
        throws
    {
        let server = try leader()
        let first = try server.client()
        let link = try learner(of: server)
        func ask() {
            var writer = JuteWriter()
            writer.writeInt64(first.session.rawValue)
            writer.writeInt32(10_000)
            say(QuorumPacket(.revalidate, zxid: .none, data: writer.copyBytes()), link, server)
        }
        ask()
        #expect(try answers(of: server, link) == [true])
        server.isDiskHeld = true
        // The session belongs to the observer now, and the observer closes it.
        let end = ForwardedRequest(
            session: first.session, cxid: Xid(9), type: .closeSession, body: [], identities: [])
        say(end.packet, link, server)
        ask()
        ask()
        #expect(try answers(of: server, link) == [])
        server.isDiskHeld = false
        server.perform()
        #expect(try answers(of: server, link) == [false, false])
        #expect(server.replica.endWaiters.isEmpty)
    }

    // MARK: An observer

    private func say(_ packet: QuorumPacket, _ link: LinkID, _ server: StandaloneServer) {
        var writer = JuteWriter()
        packet.write(to: &writer)
        server.replica.quorumReceived(link, writer.copyBytes().rawSpan, server.now)
        server.perform()
    }

    /// Connects server 2 as an observer and brings it up to date.
    private func learner(of server: StandaloneServer) throws -> LinkID {
        let link = server.replica.newLink()
        server.replica.quorumAccepted(link, server.now)
        var info = JuteWriter()
        LearnerInfo(server: ServerID(2), configVersion: 0).write(to: &info)
        say(QuorumPacket(.observerInfo, zxid: .zero, data: info.copyBytes()), link, server)
        let epoch = try #require(server.replica.peer?.status.currentEpoch)
        let last = try #require(server.replica.peer?.lastLogged)
        var promise = JuteWriter()
        promise.writeInt32(epoch.rawValue)
        say(QuorumPacket(.ackEpoch, zxid: last, data: promise.copyBytes()), link, server)
        say(QuorumPacket(.ack, zxid: epoch.start), link, server)
        let kinds = try server.takePackets(link).map(\.kind)
        #expect(kinds.contains(.upToDate))
        return link
    }

    /// Returns the answers about sessions that the observer has received since the last call.
    private func answers(of server: StandaloneServer, _ link: LinkID) throws -> [Bool] {
        try server.takePackets(link).filter { $0.kind == .revalidate }.map { packet in
            let data = try #require(packet.data)
            var reader = JuteReader(data.rawSpan)
            _ = try reader.readInt64()
            return try reader.readBool()
        }
    }
}
