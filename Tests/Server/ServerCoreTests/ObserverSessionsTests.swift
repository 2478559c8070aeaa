import AviaryJute
import AviaryRecords
import Quorum
import Testing

@testable import ServerCore

/// Sessions that move between a follower and its observers, which it serves in the leader's place.
///
/// After a session has left a server, requests from there must not reach the leader.
struct ObserverSessionsTests {
    private static let epoch = Epoch(2)
    private static let last = Zxid(0x1_0000_0001)
    private let session = SessionID(0x200_0000_0000_0001)
    private let leader: ScriptedLeader
    private let client = ConnectionID(1)
    private let near: LinkID
    private let far: LinkID

    init() throws {
        let disk = try PreparedDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeLog([Self.last])
        leader = try ScriptedLeader(disk.fileSystem, observersPort: 2191)
        try leader.elect()
        leader.establish(Self.epoch, last: Self.last)
        near = leader.observer(ServerID(8), Self.epoch, last: Self.last)
        far = leader.observer(ServerID(9), Self.epoch, last: Self.last)
        _ = try leader.takePackets()
    }

    /// Moves the session to a client of an observer.
    private func move(to observer: LinkID) {
        var writer = JuteWriter()
        writer.writeInt64(session.rawValue)
        writer.writeInt32(10_000)
        leader.send(
            QuorumPacket(.revalidate, zxid: .none, data: writer.copyBytes()), on: observer)
        answer(true)
    }

    private func answer(_ isValid: Bool) {
        var writer = JuteWriter()
        writer.writeInt64(session.rawValue)
        writer.writeBool(isValid)
        leader.say(.revalidate, .none, writer.copyBytes())
    }

    /// Connects a client of the follower itself with the session.
    private func connect() {
        leader.connect(client)
        leader.client(client) {
            ConnectRequest(
                lastZxidSeen: .zero, timeout: 10_000, session: session,
                password: SessionPassword.make(for: session), readOnly: false
            ).write(to: &$0)
        }
    }

    private func moveHere() {
        connect()
        answer(true)
    }

    private func ask(_ type: OpCode, over observer: LinkID) {
        let request = ForwardedRequest(
            session: session, cxid: Xid(1), type: type, body: [], identities: [])
        leader.send(request.packet, on: observer)
    }

    /// Returns the requests that the leader has received.
    private func takeRequests() throws -> [OpCode] {
        try leader.takePackets().filter { $0.kind == .request }.map {
            try ForwardedRequest(packet: $0).type
        }
    }

    @Test func `a request from the observer that has the session goes to the leader`() throws {
        move(to: near)
        ask(.create, over: near)
        #expect(try takeRequests() == [.create])
    }

    @Test func `a late request is dropped after the session moved to the follower`() throws {
        move(to: near)
        moveHere()
        #expect(leader.takeFrames(client).count == 1)
        ask(.create, over: near)
        ask(.sync, over: near)
        #expect(try takeRequests() == [.sync])
    }

    @Test func `a late request is dropped after the session moved to another observer`() throws {
        move(to: near)
        move(to: far)
        ask(.create, over: near)
        #expect(try takeRequests() == [])
        ask(.delete, over: far)
        #expect(try takeRequests() == [.delete])
        move(to: near)
        ask(.create, over: near)
        #expect(try takeRequests() == [.create])
    }

    @Test func `a client of the follower is disconnected when its session moves to an observer`()
        throws
    {
        moveHere()
        #expect(!leader.closed.contains(client))
        move(to: near)
        #expect(leader.closed.contains(client))
    }

    @Test func `a client that waits for its session is disconnected when the session moves`() throws
    {
        connect()
        move(to: near)
        #expect(leader.closed.contains(client))
        answer(true)
        ask(.create, over: near)
        #expect(try takeRequests() == [.create])
    }

    @Test func `a session created over an observer belongs to that observer`() throws {
        ask(.createSession, over: near)
        ask(.create, over: far)
        #expect(try takeRequests() == [.createSession])
    }

    @Test(arguments: [true, false])
    func `the observer of an ended session is forgotten`(isRefused: Bool) throws {
        move(to: near)
        if isRefused {
            connect()
            answer(false)
        } else {
            let zxid = Zxid(epoch: Self.epoch, counter: 1)
            let header = TransactionHeader(
                session: session, cxid: Xid(0), zxid: zxid, time: 1, type: .closeSession)
            let end = Transaction(header: header, body: .closeSession(ephemerals: []))
            leader.say(.proposal, zxid, end.encoded)
            leader.say(.commit, zxid)
        }
        // The leader itself must refuse requests of an unknown session.
        ask(.create, over: far)
        #expect(try takeRequests() == [.create])
    }
}
