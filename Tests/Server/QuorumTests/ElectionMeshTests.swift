// The links of an election while the members change.

import AviaryJute
import AviaryRecords
import Testing

@testable import Quorum

private func members(_ ids: [Int64], version: Int64) -> Membership {
    Membership(
        version: version,
        members: ids.map { id in
            Member(
                id: ServerID(id), quorum: Endpoint(host: "host", port: UInt16(100 + id)),
                election: Endpoint(host: "host", port: UInt16(200 + id)), client: nil,
                role: .participant)
        })
}

/// Server 3 of three, with an empty history.
private func ofThree() -> PeerContext { lookingServer(3) }

private func lookingServer(_ id: Int64) -> PeerContext {
    let settings = QuorumSettings(myID: ServerID(id), reconfigEnabled: true)
    let history = History(
        QuorumHistory(lastLogged: .zero, acceptedEpoch: Epoch(1), currentEpoch: Epoch(1)),
        settings: settings)
    return PeerContext(
        settings: settings, history: history, membership: members([1, 2, 3], version: 1),
        lastSeen: nil, isReadable: { _ in true })
}

@Test func `a former member without a known address causes no deadline`() {
    var context = ofThree()
    context.now = 1000
    var mesh = ElectionMesh(me: ServerID(3))
    let vote = Notification(
        state: .looking, leader: ServerID(3), zxid: .zero, round: 1, epoch: 1, configuration: nil)
    mesh.send(vote, to: ServerID(1), &context)
    mesh.dialFailed(LinkID(1), &context)
    #expect(mesh.nextDeadline(isLooking: true, context).map { $0 > 1000 } == true)

    context.committed = members([2, 3], version: 2)
    context.lastSeen = context.committed
    context.now = 5000
    mesh.hitDeadline(isLooking: true, &context)
    #expect(mesh.nextDeadline(isLooking: true, context) == nil)
}

@Test func `a server that closes links without a message is dialed less and less often`() throws {
    var context = ofThree()
    context.now = 1000
    var mesh = ElectionMesh(me: ServerID(3))
    let vote = Notification(
        state: .looking, leader: ServerID(3), zxid: .zero, round: 1, epoch: 1, configuration: nil)
    func dialed() -> LinkID? {
        for case .electionDial(let link, _, _) in context.effects.take() { return link }
        return nil
    }
    /// Closes the link, after `words` if there are any, and returns the time until the next dial.
    func delay(_ link: LinkID, words: [UInt8] = []) throws -> Int64 {
        mesh.dialed(link, &context)
        if !words.isEmpty { mesh.received(link, words.rawSpan, &context) }
        mesh.closed(link, &context)
        return try #require(mesh.nextDeadline(isLooking: true, context)) - context.now
    }
    mesh.send(vote, to: ServerID(1), &context)
    var delays: [Int64] = []
    for _ in 0..<8 {
        let link = try #require(dialed())
        delays.append(try delay(link))
        context.now += delays[delays.count - 1]
        mesh.hitDeadline(isLooking: true, &context)
    }
    #expect(delays == [20, 40, 80, 160, 320, 640, 1000, 1000])
    // A server that has sent a message is dialed again at once.
    var writer = JuteWriter()
    let frame = writer.beginFrame()
    vote.write(to: &writer)
    writer.endFrame(frame)
    #expect(try delay(try #require(dialed()), words: writer.copyBytes()) <= 0)
}

/// Two servers on links where the first message takes a while, as with TLS.
private struct SlowHandshakes {
    private enum Arrival {
        case accepted
        case bytes([UInt8])
        case closed
    }

    private struct Event {
        let time: Int64
        let end: Int
        let link: LinkID
        let arrival: Arrival
    }

    let handshake: Int64
    private(set) var now: Int64 = 0
    private(set) var acceptedCount = 0
    private var meshes = [1, 2].map { ElectionMesh(me: ServerID($0)) }
    private var contexts = [1, 2].map(lookingServer)
    /// The other end of each link, and the time from which messages can arrive there.
    private var others: [[LinkID: (link: LinkID, opened: Int64)]] = [[:], [:]]
    private var events: [Event] = []

    init(handshake: Int64) { self.handshake = handshake }

    mutating func vote() {
        for (end, other) in [(0, 2), (1, 1)] {
            let vote = Notification(
                state: .looking, leader: ServerID(Int64(end + 1)), zxid: .zero, round: 1, epoch: 1,
                configuration: nil)
            meshes[end].send(vote, to: ServerID(Int64(other)), &contexts[end])
            perform(end)
        }
    }

    private mutating func perform(_ end: Int) {
        for effect in contexts[end].effects.take() {
            switch effect {
            case .electionDial(let link, _, _):
                let remote = contexts[1 - end].newLink()
                others[end][link] = (remote, now + handshake)
                others[1 - end][remote] = (link, now + handshake)
                add(1 - end, remote, .accepted, at: now)
                meshes[end].dialed(link, &contexts[end])
                perform(end)
            case .electionSend(let link, let bytes): send(end, link, .bytes(bytes))
            case .electionClose(let link): send(end, link, .closed)
            default: break
            }
        }
    }

    private mutating func send(_ end: Int, _ link: LinkID, _ arrival: Arrival) {
        guard let other = others[end][link] else { return }
        add(1 - end, other.link, arrival, at: max(now + 1, other.opened))
    }

    private mutating func add(_ end: Int, _ link: LinkID, _ arrival: Arrival, at time: Int64) {
        let event = Event(time: time, end: end, link: link, arrival: arrival)
        events.insert(event, at: events.firstIndex { $0.time > time } ?? events.count)
    }

    mutating func run(until end: Int64) {
        while now < end {
            while let event = events.first, event.time <= now {
                events.removeFirst()
                take(event)
            }
            now += 1
            for end in 0...1 {
                contexts[end].now = now
                meshes[end].hitDeadline(isLooking: true, &contexts[end])
                perform(end)
            }
        }
    }

    private mutating func take(_ event: Event) {
        let end = event.end
        switch event.arrival {
        case .accepted:
            acceptedCount += 1
            meshes[end].accepted(event.link, &contexts[end])
        case .bytes(let bytes):
            meshes[end].received(event.link, bytes.rawSpan, &contexts[end])
        case .closed: meshes[end].closed(event.link, &contexts[end])
        }
        perform(end)
    }
}

@Test(arguments: [0, 5, 60, 300])
func `two servers agree on one link, however long a handshake takes`(handshake: Int64) {
    var servers = SlowHandshakes(handshake: handshake)
    servers.vote()
    servers.run(until: 10_000)
    let count = servers.acceptedCount
    #expect(count < 30)
    servers.run(until: 20_000)
    #expect(servers.acceptedCount == count, "no server dials while there is a link")
}

@Test func `disconnected non-members make room for others`() {
    var context = ofThree()
    var mesh = ElectionMesh(me: ServerID(3))
    var refused: [Int64] = []
    func introduce(_ id: Int64, staying: Bool) {
        let link = LinkID(UInt64(id))
        mesh.accepted(link, &context)
        mesh.received(link, greeting(id).rawSpan, &context)
        if context.effects.take().contains(.electionClose(link)) { refused.append(id) }
        if !staying { mesh.closed(link, &context) }
    }
    for id in 100..<132 { introduce(Int64(id), staying: false) }
    #expect(refused.isEmpty)
    for id in 200..<232 { introduce(Int64(id), staying: true) }
    #expect(refused.isEmpty, "disconnected servers have made room")
    introduce(300, staying: true)
    #expect(refused == [300], "the connected servers fill all slots")
}

@Test func `many small frames in one read are returned in order`() throws {
    var stream = FrameStream()
    var writer = JuteWriter()
    for number in 0..<10_000 {
        writer.writeInt32(4)
        writer.writeInt32(Int32(number))
    }
    let bytes = writer.copyBytes()
    stream.append(Array(bytes.dropLast()).rawSpan)
    var taken: [Int32] = []
    while let payload = try stream.next() {
        var reader = JuteReader(payload.rawSpan)
        taken.append(try reader.readInt32())
    }
    #expect(taken == Array(0..<9999))
    stream.append([bytes[bytes.count - 1]].rawSpan)
    #expect(try stream.next() != nil)
    #expect(try stream.next() == nil)
}
