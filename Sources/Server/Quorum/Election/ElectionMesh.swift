import AviaryJute
import AviaryRecords

/// The links between the election ports: one for each pair of servers, dialed by the server with
/// the larger id.
///
/// The server with the smaller id dials only to ask for a call: that link carries no votes.
/// A link is made when there is a notification to send. While there is no link, a newer
/// notification replaces the waiting one, because only the newest vote matters.
struct ElectionMesh {
    /// An event for the election.
    enum Event {
        /// A notification has arrived. The first notification on a link can be a stale copy resent
        /// from the previous link.
        case received(Notification, from: ServerID, isFirst: Bool)
        /// Another voter hears nothing from its leader.
        case suspected(Suspicion, by: ServerID)
        case told(VoterMessage, by: ServerID)
        /// All dialed addresses of a server have failed: it cannot be reached now.
        case unreachable(ServerID)
    }

    /// The most accepted links that have not sent a greeting yet.
    static let strangerCountMax = 64
    /// The most servers outside of the configuration that are remembered.
    static let outsiderCountMax = 32

    struct Peer {
        /// The addresses in its greeting; used only if no configuration lists the server.
        var ownEndpoints: [Endpoint] = []
        /// The port at which it has just asked for a call, if the members have given it another one.
        var formerEndpoint: Endpoint?
        /// The link to the server, once both ends know each other's id.
        var link: LinkID?
        /// When the present link was adopted.
        var linkedSince: Int64 = 0
        /// The link being dialed.
        var dialing: LinkID?
        /// When to give up the present dial and try the next address, for servers with several.
        var dialDeadline: Int64?
        /// Whether no notification has arrived since the last successful dial.
        ///
        /// Another program may be listening at that address.
        var isUnproven = false
        /// How many of its addresses have failed in succession.
        var failedAddresses = 0
        /// The newest frame, while there is no link to send it on.
        var waiting: [UInt8]?
        /// The newest frame that was sent.
        ///
        /// It is sent again on every new link, because the last link may have lost it.
        var last: [UInt8]?
        /// Whether no frame has arrived on the link yet.
        var isSilent = true
        /// The earliest time for the next dial.
        var nextDial: Int64 = 0
        var redialDelay = FailoverTimes.electionRedial.lowerBound
    }

    struct Stranger {
        let link: LinkID
        var stream = FrameStream()
        /// When the link is closed if no greeting has arrived.
        let deadline: Int64
    }

    private let me: ServerID
    var peers: [ServerID: Peer] = [:]
    private var servers: [LinkID: ServerID] = [:]
    private var streams: [LinkID: FrameStream] = [:]
    /// Accepted links without a greeting, oldest first.
    var strangers: [Stranger] = []
    private var events: [Event] = []
    var callers = CallerCheck()

    init(me: ServerID) { self.me = me }

    /// Returns the events since the last call, in order.
    mutating func takeEvents() -> [Event] {
        if events.isEmpty { return [] }
        defer { events.removeAll(keepingCapacity: true) }
        return events
    }

    // MARK: Sending

    /// Sends a notification to a server, now or as soon as there is a link.
    mutating func send(
        _ notification: Notification, to server: ServerID, _ context: inout PeerContext
    ) {
        let frame = FrameStream.frame { notification.write(to: &$0) }
        if let link = peers[server]?.link {
            peers[server]?.last = frame
            context.effects.add(.electionSend(link, frame))
        } else {
            peers[server, default: Peer()].waiting = frame
            dial(server, &context)
        }
    }

    /// Sends a frame that is no vote; without a link, only dials it.
    ///
    /// The caller repeats the message, and a later vote must not be replaced by it.
    mutating func send(
        frame: [UInt8], to server: ServerID, _ context: inout PeerContext
    ) {
        guard let link = peers[server]?.link else {
            if peers[server] == nil { peers[server] = Peer() }
            return dial(server, &context)
        }
        context.effects.add(.electionSend(link, frame))
    }

    mutating func dial(_ server: ServerID, _ context: inout PeerContext) {
        guard let peer = peers[server], peer.link == nil, peer.dialing == nil,
            context.now >= peer.nextDial
        else { return }
        let endpoints = endpoints(of: server, context)
        if peer.isUnproven {
            context.preferNext(of: endpoints, server)
            peers[server]?.isUnproven = false
        }
        guard let endpoint = context.preferred(of: endpoints, server) else {
            // A former member has no known address. If it wants an answer, it dials us.
            peers[server]?.waiting = nil
            return
        }
        dial(server, at: endpoint, &context)
        if endpoints.count > 1 {
            peers[server]?.dialDeadline = context.now + context.addressPatience
        }
    }

    private mutating func dial(
        _ server: ServerID, at endpoint: Endpoint, _ context: inout PeerContext
    ) {
        let link = context.newLink()
        peers[server]?.dialing = link
        peers[server]?.dialDeadline = nil
        servers[link] = server
        context.effects.add(.electionDial(link, server, endpoint))
    }

    private func endpoints(of server: ServerID, _ context: PeerContext) -> [Endpoint] {
        context.member(server)?.electionEndpoints ?? peers[server]?.ownEndpoints ?? []
    }

    func isAnywhere(_ server: ServerID, _ context: PeerContext) -> Bool {
        context.member(server) != nil || peers[server]?.ownEndpoints.isEmpty == false
    }

    // MARK: Links

    mutating func accepted(_ link: LinkID, _ context: inout PeerContext) {
        if strangers.count >= ElectionMesh.strangerCountMax {
            context.effects.add(.electionClose(strangers.removeFirst().link))
        }
        strangers.append(
            Stranger(
                link: link,
                deadline: context.now
                    + (context.settings.greetingTimeout ?? context.settings.connectTimeout)))
    }

    mutating func dialed(_ link: LinkID, _ context: inout PeerContext) {
        guard let server = servers[link], peers[server]?.dialing == link else {
            context.effects.add(.electionClose(link))
            return
        }
        peers[server]?.dialing = nil
        peers[server]?.failedAddresses = 0
        peers[server]?.formerEndpoint = nil
        peers[server]?.isUnproven = true
        if server > me, peers[server]?.link != nil || callers.isBusy(with: server) {
            // The server has dialed us in the meantime. If we asked for a call now, it would
            // replace that link.
            if peers[server]?.link == nil { delayDial(server, context) }
            servers[link] = nil
            context.effects.add(.electionClose(link))
            return
        }
        context.effects.add(.electionSend(link, context.greeting))
        if server < me {
            adopt(link, server, FrameStream(), &context)
        } else {
            // The server will call back. If it does not, it is dialed again.
            servers[link] = nil
            callers.asked(server, on: link, &context)
            delayDial(server, context)
        }
    }

    mutating func dialFailed(_ link: LinkID, _ context: inout PeerContext) {
        guard let server = servers.removeValue(forKey: link) else { return }
        guard peers[server]?.dialing == link else { return }
        peers[server]?.dialing = nil
        if dialNextAddress(server, &context) { return }
        // A server that was down when its port changed listens at the old one. That port counts only
        // once for each request, because another server can get it later.
        if let former = peers[server]?.formerEndpoint {
            peers[server]?.formerEndpoint = nil
            return dial(server, at: former, &context)
        }
        delayDial(server, context)
        if peers[server]?.link == nil { events.append(.unreachable(server)) }
    }

    /// Dials the next of several addresses; returns false when all have failed.
    private mutating func dialNextAddress(
        _ server: ServerID, _ context: inout PeerContext
    ) -> Bool {
        guard let peer = peers[server] else { return false }
        let endpoints = endpoints(of: server, context)
        context.preferNext(of: endpoints, server)
        guard peer.failedAddresses + 1 < endpoints.count else {
            peers[server]?.failedAddresses = 0
            return false
        }
        peers[server]?.failedAddresses += 1
        dial(server, &context)
        return true
    }

    mutating func closed(_ link: LinkID, _ context: inout PeerContext) {
        strangers.removeAll { $0.link == link }
        streams[link] = nil
        guard let server = servers.removeValue(forKey: link) else { return }
        if peers[server]?.dialing == link { peers[server]?.dialing = nil }
        guard peers[server]?.link == link else { return }
        peers[server]?.link = nil
        // The last frame may not have arrived, so it is sent again on the next link.
        if peers[server]?.waiting == nil {
            let last = peers[server]?.last
            peers[server]?.waiting = last
        }
        let isSilent = peers[server]?.isSilent == true
        let since = peers[server]?.linkedSince ?? context.now
        let isBrief = context.now - since < FailoverTimes.electionRedial.upperBound
        if !isSilent, server < me || !isBrief {
            peers[server]?.redialDelay = FailoverTimes.electionRedial.lowerBound
        }
        // Delay the next dial in two cases. A link that closed before any frame arrived will close
        // again, because that server rejects us. And a server with a larger id is about to dial us:
        // it closes its link when we ask for a call, so asking again at once would also close the
        // next link, and with slow handshakes this would never end.
        if isSilent || server > me { delayDial(server, context) }
    }

    private mutating func delayDial(_ server: ServerID, _ context: PeerContext) {
        guard let peer = peers[server] else { return }
        peers[server]?.nextDial = context.now + peer.redialDelay
        peers[server]?.redialDelay = min(
            peer.redialDelay * 2, FailoverTimes.electionRedial.upperBound)
    }

    /// Takes over a link once both ends know each other's id, and sends the newest frame.
    private mutating func adopt(
        _ link: LinkID, _ server: ServerID, _ stream: FrameStream, _ context: inout PeerContext
    ) {
        drop(server, &context)
        servers[link] = server
        streams[link] = stream
        peers[server, default: Peer()].link = link
        peers[server]?.linkedSince = context.now
        peers[server]?.isSilent = true
        if let frame = peers[server]?.waiting ?? peers[server]?.last {
            context.effects.add(.electionSend(link, frame))
            peers[server]?.last = frame
        }
        peers[server]?.waiting = nil
    }

    /// Closes the link to a server, if there is one.
    mutating func drop(_ server: ServerID, _ context: inout PeerContext) {
        guard let link = peers[server]?.link else { return }
        peers[server]?.link = nil
        servers[link] = nil
        streams[link] = nil
        context.effects.add(.electionClose(link))
    }

    /// Replaces the link to a server, or the dial under way, and repeats the last vote.
    mutating func reconnect(_ server: ServerID, _ context: inout PeerContext) {
        for link in [peers[server]?.link, peers[server]?.dialing].compactMap(\.self) {
            context.effects.add(.electionClose(link))
            closed(link, &context)
        }
        peers[server]?.nextDial = 0
        dial(server, &context)
    }

    // MARK: Receiving

    mutating func received(_ link: LinkID, _ bytes: RawSpan, _ context: inout PeerContext) {
        if let index = strangers.firstIndex(where: { $0.link == link }) {
            strangers[index].stream.append(bytes)
            receivedGreeting(at: index, &context)
        } else if streams[link] != nil {
            streams[link]?.append(bytes)
        }
        readFrames(link, &context)
    }

    private mutating func receivedGreeting(at index: Int, _ context: inout PeerContext) {
        let link = strangers[index].link
        let greeting: ElectionGreeting
        do {
            guard let complete = try strangers[index].stream.greeting() else { return }
            greeting = complete
        } catch {
            strangers.remove(at: index)
            context.effects.add(.electionClose(link))
            return
        }
        let stream = strangers.remove(at: index).stream
        guard isWelcome(greeting, context) else {
            context.effects.add(.electionClose(link))
            return
        }
        let call = CallerCheck.Call(link: link, greeting: greeting, stream: stream)
        let isLinked = peers[greeting.server]?.link != nil
        if !callers.takes(call, isLinked: isLinked, &context) { answer(call, &context) }
    }

    mutating func answer(_ call: CallerCheck.Call, _ context: inout PeerContext) {
        let (link, server, stream) = (call.link, call.greeting.server, call.stream)
        peers[server, default: Peer()].ownEndpoints = call.greeting.endpoints
        if server > me {
            adopt(link, server, stream, &context)
        } else {
            // The server asks for a call, so it no longer has any earlier link.
            context.effects.add(.electionClose(link))
            drop(server, &context)
            let known = endpoints(of: server, context)
            peers[server]?.formerEndpoint = call.greeting.endpoints.first { own in
                !known.contains(own) && known.contains { $0.host == own.host }
            }
            peers[server]?.nextDial = 0
            dial(server, &context)
        }
    }

    private mutating func isWelcome(_ greeting: ElectionGreeting, _ context: PeerContext) -> Bool {
        let server = greeting.server
        guard server.rawValue >= 0, server != me else { return false }
        if context.member(server) != nil { return true }
        let outsiders = peers.keys.filter {
            context.committed.member($0) == nil && $0 != server
        }
        guard outsiders.count >= ElectionMesh.outsiderCountMax else { return true }
        // Drop disconnected non-members to free their slots.
        let absent = outsiders.filter { peers[$0]?.link == nil && peers[$0]?.dialing == nil }
        for outsider in absent { peers[outsider] = nil }
        return !absent.isEmpty
    }

    mutating func readFrames(_ link: LinkID, _ context: inout PeerContext) {
        guard let server = servers[link], peers[server]?.link == link else { return }
        do {
            while let payload = try streams[link]?.next() {
                if callers.handles(payload, on: link, &context) { continue }
                let isFirst = peers[server]?.isSilent ?? true
                peers[server]?.isSilent = false
                if let suspicion = Suspicion(payload: payload) {
                    events.append(.suspected(suspicion, by: server))
                    continue
                }
                if let message = VoterMessage(payload: payload) {
                    events.append(.told(message, by: server))
                    continue
                }
                // Skip a frame that is not a notification; the next one may be.
                guard let notification = try? Notification(payload: payload.rawSpan) else {
                    continue
                }
                peers[server]?.isUnproven = false
                events.append(.received(notification, from: server, isFirst: isFirst))
            }
        } catch {
            drop(server, &context)
        }
    }
}
