import AviaryJute
import AviaryRecipeMachines
import AviaryRecords

/// An event for a recipe in the simulation.
enum GuestEvent {
    case replied(UInt64, RecipeReply)
    case fired(UInt64)
    case session(SessionCondition)
    case tick
}

/// A recipe that runs in a simulated session.
protocol GuestRecipe: AnyObject {
    /// Handles an event; returns the requests that follow from it.
    func handle(_ event: GuestEvent, now: Int64) -> [(number: UInt64, request: RecipeRequest)]
    var isFinished: Bool { get }
}

/// The session of a client that runs recipes.
///
/// It moves to another server when it loses its connection, and sets its watches again there. All
/// times are in milliseconds.
final class GuestSession {
    /// A recipe and the number of one of its requests.
    struct Origin: Equatable {
        var recipe: Int
        var number: UInt64
    }

    private struct Pending {
        var xid: Xid
        var origin: Origin
        var request: RecipeRequest
    }

    private enum State { case resting, dialing, connecting, connected }

    private static let timeout: Int32 = 1500

    let host: Int
    private var state = State.resting
    private var end: SimulatedNetwork.End?
    private var unread: [UInt8] = []
    private var session = SessionID.none
    private var password: [UInt8]?
    private var lastZxid = Zxid.zero
    private var lastXid: Int32 = 0
    private var pending: [Pending] = []
    private var watches = GuestWatches()
    private var lastHeard: Int64 = 0
    private var lastSent: Int64 = 0
    private var lastRecipe = 0
    private var recipes: [Int: any GuestRecipe] = [:]
    /// The recipes whose requests an overload can hit.
    private var throttled: Set<Int> = []
    /// The requests that were refused for overload; their recipes learn it with the next tick.
    private var refused: [Origin] = []
    private(set) var hasExpired = false
    private(set) var moveCount = 0

    init(host: Int) { self.host = host }

    /// Whether a request has no reply yet.
    var isWaiting: Bool { !pending.isEmpty }

    /// Whether all recipes have ended, apart from the first `count`.
    func isIdle(apartFrom count: Int) -> Bool { recipes.keys.allSatisfy { $0 <= count } }

    private var condition: SessionCondition {
        if hasExpired { return .ended(.expired) }
        return state == .connected
            ? .connected(session, timeout: Int64(Self.timeout)) : .disconnected
    }

    /// Starts a recipe; with `isThrottled`, some of its requests get the reply `throttledOp`.
    func add(_ recipe: any GuestRecipe, isThrottled: Bool = false, _ ensemble: EnsembleSimulation) {
        lastRecipe += 1
        if isThrottled { throttled.insert(lastRecipe) }
        recipes[lastRecipe] = recipe
        deliver(.session(condition), to: lastRecipe, ensemble)
    }

    private func deliver(_ event: GuestEvent, to id: Int, _ ensemble: EnsembleSimulation) {
        guard let recipe = recipes[id] else { return }
        var name: String { "guest \(host - RecipeGuests.firstHost), recipe \(id)," }
        if case .replied(let number, let reply) = event {
            ensemble.trace { "\(name) gets #\(number): \(reply)" }
        }
        for (number, request) in recipe.handle(event, now: ensemble.now / 1000) {
            ensemble.trace { "\(name) asks #\(number): \(request)" }
            send(request, for: Origin(recipe: id, number: number), ensemble)
        }
        if recipe.isFinished { recipes[id] = nil }
    }

    private func deliverToAll(_ event: GuestEvent, _ ensemble: EnsembleSimulation) {
        for id in recipes.keys.sorted() { deliver(event, to: id, ensemble) }
    }

    // MARK: The connection

    /// Lets time pass: dials, pings, leaves a silent server, and wakes the recipes.
    func tick(_ ensemble: EnsembleSimulation, target: Int) {
        let now = ensemble.now / 1000
        if state == .resting, !hasExpired {
            state = .dialing
            lastHeard = now
            end = ensemble.network.dial(
                from: host, to: target, port: EnsembleSimulation.clientPort, now: ensemble.now)
        } else if state != .resting, now - lastHeard > Int64(Self.timeout) * 2 / 3 {
            hangUp(ensemble)
        } else if state == .connected, now - lastSent > Int64(Self.timeout) / 4 {
            write(ensemble) { RequestHeader(xid: .ping, type: .ping).write(to: &$0) }
        }
        for origin in exchange(&refused, with: []) {
            deliver(.replied(origin.number, .failed(.throttledOp)), to: origin.recipe, ensemble)
        }
        deliverToAll(.tick, ensemble)
    }

    /// Leaves the server; requests without a reply fail.
    func hangUp(_ ensemble: EnsembleSimulation) {
        if let end { ensemble.network.close(end, now: ensemble.now) }
        disconnected(ensemble)
    }

    private func disconnected(_ ensemble: EnsembleSimulation) {
        end = nil
        unread = []
        state = .resting
        let lost = pending
        pending = []
        deliverToAll(.session(condition), ensemble)
        for request in lost {
            deliver(
                .replied(request.origin.number, .failed(.connectionLoss)),
                to: request.origin.recipe, ensemble)
        }
    }

    func received(
        _ event: SimulatedNetwork.Event, at end: SimulatedNetwork.End,
        _ ensemble: EnsembleSimulation
    ) {
        guard end == self.end else { return }
        lastHeard = ensemble.now / 1000
        switch event {
        case .accepted: break
        case .dialFailed, .closed: disconnected(ensemble)
        case .dialed:
            state = .connecting
            write(ensemble) {
                ConnectRequest(
                    lastZxidSeen: lastZxid, timeout: Self.timeout, session: session,
                    password: password, readOnly: false
                ).write(to: &$0)
            }
        case .received(let bytes):
            unread += bytes
            while self.end == end, let frame = unread.takeFrame() { read(frame, ensemble) }
        }
    }

    private func write(_ ensemble: EnsembleSimulation, _ body: (inout JuteWriter) -> Void) {
        guard let end else { return }
        lastSent = ensemble.now / 1000
        ensemble.network.send(end, [UInt8](frame: body), now: ensemble.now)
    }

    private func send(
        _ request: RecipeRequest, for origin: Origin, _ ensemble: EnsembleSimulation
    ) {
        if throttled.contains(origin.recipe), !ensemble.isCalm, ensemble.random.chance(1, in: 10) {
            ensemble.count("guest was throttled")
            return refused.append(origin)
        }
        lastXid += 1
        pending.append(Pending(xid: Xid(lastXid), origin: origin, request: request))
        write(ensemble) { writer in
            RequestHeader(xid: Xid(lastXid), type: request.opCode).write(to: &writer)
            request.writeBody(to: &writer)
        }
    }

    // MARK: Answers

    private func read(_ frame: [UInt8], _ ensemble: EnsembleSimulation) {
        var reader = JuteReader(frame.rawSpan)
        if state == .connecting {
            guard let response = try? ConnectResponse(from: &reader) else {
                return ensemble.fail("guest \(host) gets no connect response")
            }
            return began(response, ensemble)
        }
        guard let header = try? ReplyHeader(from: &reader) else {
            return ensemble.fail("guest \(host) gets a reply without a header")
        }
        if header.xid == .notification {
            guard let event = try? WatcherEvent(from: &reader) else { return }
            for origin in watches.fire(event) {
                deliver(.fired(origin.number), to: origin.recipe, ensemble)
            }
            return
        }
        guard header.xid != .ping, header.xid != .setWatches else { return }
        guard let first = pending.first, first.xid == header.xid else {
            return ensemble.fail("guest \(host) gets a reply to \(header.xid.rawValue)")
        }
        pending.removeFirst()
        lastZxid = max(lastZxid, header.zxid)
        let reply = first.request.reply(header.error, &reader)
        watches.left(by: first.request, reply, first.origin)
        deliver(.replied(first.origin.number, reply), to: first.origin.recipe, ensemble)
    }

    private func began(_ response: ConnectResponse, _ ensemble: EnsembleSimulation) {
        guard response.timeout > 0 else {
            hasExpired = true
            ensemble.count("guest session expired")
            return hangUp(ensemble)
        }
        if session != .none { moveCount += 1 }
        session = response.session
        password = response.password
        state = .connected
        write(ensemble) { writer in
            RequestHeader(xid: .setWatches, type: .setWatches).write(to: &writer)
            watches.request(since: lastZxid).write(to: &writer)
        }
        deliverToAll(.session(condition), ensemble)
    }
}
