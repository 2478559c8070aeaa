import AviaryJute
import AviaryMutants
import AviaryRecords
import Configuration

/// Keeps the clone of a member out of elections: a caller must be the process at its member's address.
///
/// A clone has the id, the files and the keys of its original, and behind NAT even its source address.
/// But calls for the member do not reach it. So this server holds a call, asks for the token of the
/// caller's process, and dials the member to ask for the same. A held caller gets no vote, and so finds
/// no leader. A link that this server has dialed needs no check.
struct CallerCheck {
    /// An accepted link whose greeting has arrived.
    struct Call {
        let link: LinkID
        let greeting: ElectionGreeting
        var stream: FrameStream
    }

    private struct Held {
        var call: Call
        /// The newest frames for the election.
        var frames: [[UInt8]] = []
        var token: Int64?
        /// The addresses that were not dialed yet.
        var places: [Endpoint]
        var probe: LinkID?
        var probeStream = FrameStream()
        var deadline: Int64
        var server: ServerID { call.greeting.server }
    }

    /// A link without votes, which stays open for the check by the other side.
    private struct Open {
        let link: LinkID
        /// The server that this one has asked for a call; nil for the probe of another server.
        let asked: ServerID?
        var stream: FrameStream
        let deadline: Int64
    }

    private static let frameCountMax = 4
    /// The milliseconds of refusals before the log tells: a server that starts may not listen yet.
    private static let warningDelay: Int64 = 1000

    private var held: [Held] = []
    private var open: [Open] = []
    /// The token of the last caller that was found at each member's address.
    private var confirmed: [ServerID: Int64] = [:]
    private var refusedSince: [ServerID: Int64] = [:]
    private var warned: [String: Int64] = [:]
    /// The calls that have passed, until the mesh takes them.
    var admitted: [Call] = []

    /// Takes a call that must not reach the mesh now; `isLinked`: the mesh has a link for its id.
    mutating func takes(_ call: Call, isLinked: Bool, _ context: inout PeerContext) -> Bool {
        guard context.settings.verifiesPeers else { return false }
        let server = call.greeting.server
        let bringsVotes = server > context.settings.myID
        if call.greeting.address == ElectionGreeting.probeAddress {
            keep(call.link, asked: nil, call.stream, &context)
            return true
        }
        for each in open where each.asked == server { close(each.link, &context) }
        // A request for a call can only harm by ending the link of the original.
        guard call.greeting.offersCheck, bringsVotes || isLinked, !Mutant.cloneJoins.isOn,
            let known = context.member(server)?.electionEndpoints
        else { return false }
        // The members can have agreed on a list in which one of them has no address.
        if known.allSatisfy(\.isWildcard) { return false }
        if held.count >= ElectionMesh.strangerCountMax { close(held[0].call.link, &context) }
        // A member that has moved can know its new address first. A clone names that of its original.
        let places = known + call.greeting.endpoints.filter { !known.contains($0) }
        held.append(
            Held(
                call: call, places: places, deadline: context.now + context.settings.connectTimeout)
        )
        if bringsVotes { context.send(.question, on: call.link) }
        read(call.link, &context)
        return true
    }

    /// Takes a link on which this server has asked `server` for a call.
    mutating func asked(_ server: ServerID, on link: LinkID, _ context: inout PeerContext) {
        guard context.settings.verifiesPeers else {
            return context.effects.add(.electionClose(link))
        }
        context.send(.answer, on: link)
        keep(link, asked: server, FrameStream(), &context)
    }

    /// Returns whether a check with this server is under way, which a new request would end.
    func isBusy(with server: ServerID) -> Bool {
        held.contains { $0.server == server } || open.contains { $0.asked == server }
    }

    private mutating func keep(
        _ link: LinkID, asked: ServerID?, _ stream: FrameStream, _ context: inout PeerContext
    ) {
        if open.count >= ElectionMesh.strangerCountMax { close(open[0].link, &context) }
        let deadline = context.now + context.checkTime
        open.append(Open(link: link, asked: asked, stream: stream, deadline: deadline))
        read(link, &context)
    }

    // MARK: Events of links

    /// Returns whether the dialed link is a probe.
    mutating func dialed(_ link: LinkID, _ context: inout PeerContext) -> Bool {
        guard let index = held.firstIndex(where: { $0.probe == link }) else { return false }
        let greeting = ElectionGreeting(
            server: context.settings.myID, address: ElectionGreeting.probeAddress)
        context.effects.add(
            .electionSend(link, JuteWriter.bytes(capacity: 32) { greeting.write(to: &$0) }))
        context.send(.question, on: link)
        held[index].deadline = context.now + context.settings.connectTimeout
        return true
    }

    /// Handles a closed link or a failed dial.
    mutating func ended(_ link: LinkID, _ context: inout PeerContext) {
        open.removeAll { $0.link == link }
        if let index = held.firstIndex(where: { $0.probe == link }) {
            held[index].probe = nil
            probeNext(index, &context)
        } else if let index = held.firstIndex(where: { $0.call.link == link }) {
            _ = release(index, &context)
        }
    }

    mutating func received(_ link: LinkID, _ bytes: RawSpan, _ context: inout PeerContext) {
        for index in open.indices where open[index].link == link {
            open[index].stream.append(bytes)
        }
        for index in held.indices {
            if held[index].call.link == link { held[index].call.stream.append(bytes) }
            if held[index].probe == link { held[index].probeStream.append(bytes) }
        }
        read(link, &context)
    }

    private mutating func read(_ link: LinkID, _ context: inout PeerContext) {
        do {
            while let index = open.firstIndex(where: { $0.link == link }),
                let payload = try open[index].stream.next()
            {
                _ = handles(payload, on: link, &context)
            }
            while let index = held.firstIndex(where: { $0.call.link == link }),
                let payload = try held[index].call.stream.next()
            {
                heardCaller(payload, index, &context)
            }
            while let index = held.firstIndex(where: { $0.probe == link }),
                let payload = try held[index].probeStream.next()
            {
                heardMember(payload, index, &context)
            }
        } catch {
            close(link, &context)
        }
    }

    /// Handles a frame of a server that checks this one; returns false for all other frames.
    mutating func handles(_ payload: [UInt8], on link: LinkID, _ context: inout PeerContext) -> Bool
    {
        guard let message = CallerMessage(payload: payload) else { return false }
        switch message.kind {
        case .question: context.send(.answer, on: link)
        case .answer: break
        case .refusedAsCopy, .refusedAsUnreachable:
            guard context.member(message.server) != nil else { break }
            let reason = CallerCheck.reason(message.kind, context.settings.myID)
            warn("Server \(message.server) refuses this server's calls: \(reason)", &context)
        }
        return true
    }

    // MARK: The check

    private mutating func heardCaller(
        _ payload: [UInt8], _ index: Int, _ context: inout PeerContext
    ) {
        guard let message = CallerMessage(payload: payload) else {
            held[index].frames =
                held[index].frames.suffix(CallerCheck.frameCountMax - 1) + [payload]
            return
        }
        guard held[index].token == nil else { return }
        held[index].token = message.token
        if confirmed[held[index].server] == message.token { return admit(index, &context) }
        probeNext(index, &context)
    }

    private mutating func heardMember(
        _ payload: [UInt8], _ index: Int, _ context: inout PeerContext
    ) {
        guard let message = CallerMessage(payload: payload) else { return }
        guard message.server == held[index].server else { return probeNext(index, &context) }
        guard message.token == held[index].token else {
            return refuse(index, .refusedAsCopy, &context)
        }
        confirmed[message.server] = message.token
        admit(index, &context)
    }

    private mutating func probeNext(_ index: Int, _ context: inout PeerContext) {
        let server = held[index].server
        // An observer counts in no quorum, and may run where no call reaches it.
        let isVoter = context.everyVoter.contains(server)
        guard !held[index].places.isEmpty else {
            if !isVoter || Mutant.cloneReplacesAbsent.isOn { return admit(index, &context) }
            return refuse(index, .refusedAsUnreachable, &context)
        }
        if let probe = held[index].probe { context.effects.add(.electionClose(probe)) }
        let (link, place) = (context.newLink(), held[index].places.removeFirst())
        held[index].probe = link
        held[index].probeStream = FrameStream()
        let hasSeveral = (context.member(server)?.electionEndpoints.count ?? 0) > 1
        let isBrief = !isVoter || hasSeveral && !held[index].places.isEmpty
        held[index].deadline = context.now + (isBrief ? context.addressPatience : context.checkTime)
        context.effects.add(.electionDial(link, server, place))
    }

    private mutating func release(_ index: Int, _ context: inout PeerContext) -> Held {
        if let probe = held[index].probe { context.effects.add(.electionClose(probe)) }
        return held.remove(at: index)
    }

    private mutating func admit(_ index: Int, _ context: inout PeerContext) {
        var passed = release(index, &context)
        // An earlier call must not pass later, and replace this one.
        for each in Array(held.prefix(index)) where each.server == passed.server {
            close(each.call.link, &context)
        }
        refusedSince[passed.server] = nil
        passed.call.stream.putBack(passed.frames)
        admitted.append(passed.call)
    }

    private mutating func refuse(
        _ index: Int, _ kind: CallerMessage.Kind, _ context: inout PeerContext
    ) {
        let refused = release(index, &context)
        let since = refusedSince[refused.server] ?? context.now
        refusedSince[refused.server] = since
        if context.now - since >= CallerCheck.warningDelay {
            context.send(kind, on: refused.call.link)
            let reason = CallerCheck.reason(kind, refused.server)
            warn("Refusing a caller with the id \(refused.server): \(reason)", &context)
        }
        context.effects.add(.electionClose(refused.call.link))
    }

    private mutating func close(_ link: LinkID, _ context: inout PeerContext) {
        context.effects.add(.electionClose(link))
        ended(link, &context)
    }

    private static func reason(_ kind: CallerMessage.Kind, _ server: ServerID) -> String {
        kind == .refusedAsCopy
            ? "another server \(server) runs at the address of server.\(server). The caller is a copy,"
                + " such as a cloned machine. Stop it"
            : "the caller does not answer at the address of server.\(server). If it is a copy, stop it."
                + " Otherwise check that line, DNS and the firewall, or give the caller"
                + " aviary.verifyPeers=false"
    }

    /// Logs the same line at most once in ten minutes.
    private mutating func warn(_ text: String, _ context: inout PeerContext) {
        if let last = warned[text], context.now - last < 600_000 { return }
        warned[text] = context.now
        context.warn(text)
    }

    // MARK: Time

    var nextDeadline: Int64? {
        held.isEmpty && open.isEmpty ? nil : (held.map(\.deadline) + open.map(\.deadline)).min()
    }

    mutating func hitDeadline(_ context: inout PeerContext) {
        let now = context.now
        for each in open where each.deadline <= now { close(each.link, &context) }
        for each in held where each.deadline <= now {
            close(each.probe ?? each.call.link, &context)
        }
    }
}

extension PeerContext {
    /// The limit for a probe, in milliseconds; it leaves time for slow DNS.
    fileprivate var checkTime: Int64 { 4 * settings.connectTimeout }
}

extension ElectionMesh {
    /// Takes over the calls that have passed the check.
    mutating func takeAdmitted(_ context: inout PeerContext) {
        while !callers.admitted.isEmpty {
            let call = callers.admitted.removeFirst()
            answer(call, &context)
            readFrames(call.link, &context)
        }
    }
}
