package import AviaryRecords

/// The connection of a session, as recipes need to know it.
package enum SessionCondition: Equatable, Sendable {
    case disconnected
    /// A server serves the session, with this timeout in milliseconds.
    case connected(SessionID, timeout: Int64)
    /// A server without a quorum serves the session.
    case readOnly
    case ended(SessionEnd)
}

/// Runs one recipe machine: it keeps requests until a server can answer them, and repeats those
/// that may be repeated.
package struct RecipeHost<Machine: RecipeMachine>: Sendable {
    /// An event from outside.
    package enum Event: Sendable {
        case started
        /// The reply to the request with this number.
        case replied(UInt64, RecipeReply)
        /// The watch that this request has set has fired.
        case fired(UInt64)
        case session(SessionCondition)
        case commanded(Machine.Command)
        case deadline
    }

    /// An action that the driver must perform, in the order of the list.
    package enum Effect: Sendable {
        /// Send the request, and return its reply with this number.
        case send(UInt64, RecipeRequest)
        case report(Machine.Report)
        /// The recipe has ended, and ignores all later events.
        case finished
    }

    private struct Asked {
        var purpose: Machine.Purpose
        var request: RecipeRequest
        var repetition: Repetition
        /// When the request was sent; nil while it waits for a server.
        var sentAt: Int64?
        /// Whether the watch has fired before the reply was here.
        var hasFired = false
    }

    /// The recipe.
    package private(set) var machine: Machine
    private var condition = SessionCondition.disconnected
    private var timeout: Int64
    private var session = SessionID.none
    private var requests: [UInt64: Asked] = [:]
    /// The requests whose watches have not fired.
    private var watches: [UInt64: Machine.Purpose] = [:]
    private var lastNumber: UInt64 = 0
    /// When the host repeats the requests that were refused for overload.
    private var repeatAt: Int64?
    /// Whether the recipe has ended.
    package private(set) var isFinished = false

    /// Creates the host of a recipe whose session asks for this timeout.
    package init(_ machine: Machine, timeout: Int64) {
        self.machine = machine
        self.timeout = timeout
    }

    /// The time at which the driver must deliver `.deadline`; nil if the recipe waits for nothing.
    package var nextDeadline: Int64? {
        guard !isFinished else { return nil }
        guard let repeatAt else { return machine.nextDeadline }
        return min(repeatAt, machine.nextDeadline ?? .max)
    }

    /// Handles an event.
    package mutating func handle(_ event: Event, now: Int64) -> [Effect] {
        guard !isFinished else { return [] }
        var effects: [Effect] = []
        switch event {
        case .started: step(.started, now, &effects)
        case .fired(let number):
            if requests[number] != nil {
                requests[number]?.hasFired = true
            } else if let purpose = watches.removeValue(forKey: number) {
                step(.fired(purpose), now, &effects)
            }
        case .commanded(let command): step(.commanded(command), now, &effects)
        case .deadline:
            if let deadline = machine.nextDeadline, deadline <= now {
                step(.deadline, now, &effects)
            }
            if let time = repeatAt, time <= now {
                repeatAt = nil
                sendWaiting(now, &effects)
            }
        case .session(let condition): enter(condition, now, &effects)
        case .replied(let number, let reply): received(reply, number, now, &effects)
        }
        return effects
    }

    private mutating func enter(
        _ condition: SessionCondition, _ now: Int64, _ effects: inout [Effect]
    ) {
        self.condition = condition
        switch condition {
        case .disconnected: break
        case .readOnly: sendWaiting(now, &effects)
        case .connected(let session, let timeout):
            self.session = session
            self.timeout = timeout
            sendWaiting(now, &effects)
        case .ended(let end):
            requests = [:]
            step(.sessionEnded(end), now, &effects)
            finish(&effects)
        }
    }

    private mutating func received(
        _ reply: RecipeReply, _ number: UInt64, _ now: Int64, _ effects: inout [Effect]
    ) {
        guard let asked = requests[number] else { return }
        if case .catchUp = asked.request, reply == .failed(.notReadOnly) {
            // The caller has allowed a read-only server, which has no leader to catch up with.
            return received(.done, number, now, &effects)
        }
        switch reply {
        case .failed(.sessionExpired): return enter(.ended(.expired), now, &effects)
        case .failed(.authFailed): return enter(.ended(.authFailed), now, &effects)
        case .failed(.notReadOnly), .failed(.sessionMoved):
            // The server did not perform the request.
            if reply == .failed(.notReadOnly), case .connected = condition {
                // The event about the read-only server is on its way.
                condition = .readOnly
            }
            requests[number]?.sentAt = nil
            return sendWaiting(now, &effects)
        case .failed(.connectionLoss) where asked.repetition != .never:
            requests[number]?.sentAt = nil
            return sendWaiting(now, &effects)
        case .failed(.throttledOp) where asked.repetition == .afterLossAndOverload:
            requests[number]?.sentAt = nil
            repeatAt = repeatAt ?? now + Repetition.overloadPause
        default:
            requests[number] = nil
            if asked.request.isWatchLeft(after: reply) { watches[number] = asked.purpose }
            step(.replied(asked.purpose, reply, sentAt: asked.sentAt ?? now), now, &effects)
            if asked.hasFired, watches.removeValue(forKey: number) != nil, !isFinished {
                step(.fired(asked.purpose), now, &effects)
            }
        }
    }

    /// Sends the requests that wait for a server, if this server can answer them.
    private mutating func sendWaiting(_ now: Int64, _ effects: inout [Effect]) {
        for number in requests.keys.sorted() { send(number, now, &effects) }
    }

    private mutating func send(_ number: UInt64, _ now: Int64, _ effects: inout [Effect]) {
        guard let asked = requests[number], asked.sentAt == nil else { return }
        switch condition {
        case .disconnected, .ended: return
        case .readOnly where asked.request.isForQuorum: return
        case .readOnly, .connected: break
        }
        requests[number]?.sentAt = now
        effects.append(.send(number, asked.request))
    }

    private mutating func step(
        _ event: RecipeEvent<Machine.Purpose, Machine.Command>, _ now: Int64,
        _ effects: inout [Effect]
    ) {
        var context = RecipeContext<Machine.Purpose, Machine.Report>(
            now: now, sessionTimeout: timeout, session: session)
        machine.handle(event, &context)
        for (purpose, request, repetition) in context.asked {
            lastNumber += 1
            requests[lastNumber] = Asked(purpose: purpose, request: request, repetition: repetition)
            send(lastNumber, now, &effects)
        }
        effects += context.reports.map { .report($0) }
        if context.isFinished { finish(&effects) }
    }

    private mutating func finish(_ effects: inout [Effect]) {
        guard !isFinished else { return }
        isFinished = true
        requests = [:]
        watches = [:]
        effects.append(.finished)
    }
}
