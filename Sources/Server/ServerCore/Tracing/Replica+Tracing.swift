import AviaryJute
import AviaryRecords
import Quorum
import Tree

// Explains where the time of a slow request went. Only requests that `RequestChoice` has chosen come
// here, when they are answered. No decision of the server depends on it.

extension Replica {
    /// Keeps what is known about a chosen answer.
    ///
    /// The caller of `answered` knows the path, and completes the trace.
    @inline(never)
    func choose(since: Int64, from start: Int, _ connection: Connection) {
        let code = Replica.code(ofAnswerAt: start, in: connection.output.bytes)
        choose(
            RequestTracer.Answer(
                since: since, size: connection.output.count - start, code: code))
    }

    private func choose(_ answer: RequestTracer.Answer) {
        tracer.answer = answer
        choice.isPending = true
    }

    private static func code(ofAnswerAt start: Int, in output: RawSpan) -> ErrorCode {
        var reader = JuteReader(output)
        // The length, the xid and the zxid come before the code.
        guard (try? reader.skip(start + 16)) != nil, let code = try? reader.readInt32() else {
            return .ok
        }
        return ErrorCode(rawValue: code)
    }

    /// Traces a read, which has only waited for its turn.
    @inline(never)
    func traceRead(_ type: OpCode, _ request: borrowing JuteReader, _ connection: Connection) {
        var reader = copy request
        var path: Path?
        if let body = try? reader.readSpan(count: reader.remaining) { path = type.path(in: body) }
        if let size = tracer.answer?.size { checkAnswer(type, path, size) }
        trace(type, path, connection) { $0.spend(until: now.monotonicMilliseconds, on: .turn) }
    }

    /// Traces a sync or a refused request.
    @inline(never)
    func traceWithoutTransaction(_ request: Connection.Outstanding, _ connection: Connection) {
        var path: Path?
        var cause = RequestTrace.Cause.turn
        if case .sync(let name, _) = request.kind {
            path = name.map { Path($0) }
            // The leader answers a sync after all writes before it.
            if role != .standalone { cause = isPrimary ? .quorum : .leader }
        }
        trace(request.type, path, connection) {
            $0.spend(until: now.monotonicMilliseconds, on: cause)
        }
    }

    /// Traces a write whose transaction has just been applied.
    @inline(never)
    func traceWrite(_ type: OpCode, _ transaction: Transaction, _ connection: Connection) {
        trace(type, transaction.body.writtenPath, connection) {
            spend(on: transaction.header.zxid, &$0, connection)
        }
    }

    /// Records when the proposals of the leader came.
    func received(_ proposals: [Proposal]) {
        guard let last = proposals.last else { return }
        tracer.received.passed(through: last.zxid, at: now.monotonicMilliseconds)
    }

    /// Traces the handshake of a client that had to wait for its session.
    ///
    /// `zxid`: the transaction that has created the session; nil if it existed.
    func traceHandshake(_ connection: Connection, _ zxid: Zxid?) {
        let time = now.monotonicMilliseconds
        // Nothing is read from the client while it waits. Before that, it may have waited until there
        // was a leader.
        var since = connection.heardAt
        if let held = connection.held, held.until == since { since = held.since }
        guard choice.isSlow(time - since) else { return }
        choose(RequestTracer.Answer(since: since, size: 0, code: .ok))
        trace(.createSession, nil, connection) {
            if let zxid {
                spend(on: zxid, &$0, connection)
            } else {
                $0.spend(until: time, on: isPrimary ? .turn : .leader)
            }
        }
    }

    /// Divides the time of a write.
    ///
    /// The own log counts only if it was faster than the commit. Otherwise the others have decided.
    private func spend(on zxid: Zxid, _ trace: inout RequestTrace, _ connection: Connection) {
        let time = now.monotonicMilliseconds
        if let held = connection.held, held.since == trace.begin {
            trace.spend(until: held.until, on: .turn)
        }
        if !isPrimary { trace.spend(until: tracer.received.time(of: zxid) ?? time, on: .leader) }
        let logged = tracer.logged.time(of: zxid)
        if role == .standalone {
            trace.spend(until: logged ?? time, on: .disk)
            // The transaction was on disk, but the server was busy.
            trace.spend(until: time, on: .turn)
        } else {
            if let logged, logged <= time { trace.spend(until: logged, on: .disk) }
            trace.spend(until: time, on: .quorum)
        }
    }

    /// Passes the trace of a chosen request to the driver, which knows when its answer has left.
    private func trace(
        _ type: OpCode, _ path: Path?, _ connection: Connection,
        _ explain: (inout RequestTrace) -> Void
    ) {
        choice.isPending = false
        guard let answer = tracer.answer.take() else { return }
        let time = now.monotonicMilliseconds
        let isSample = choice.takesSample(time)
        guard isSample || choice.findsSlowRequests else { return }
        if choice.isSlow(time - answer.since), !tracer.hasRoom(time) {
            // The request and its parts, of which a slow request has at least one.
            if settings.tracing.exportsSpans { spans.dropped += 2 }
            return slowRequests.addUnexplained(time)
        }
        var trace = RequestTrace(type, path, of: connection, since: answer.since)
        trace.code = answer.code
        trace.answerSize = answer.size
        trace.isSample = isSample
        explain(&trace)
        emit(.answered(connection.id, trace))
    }

    /// Handles that the answer to a chosen request has left the process, or never will.
    package func answerLeft(_ answered: RequestTrace, _ now: Moment) {
        self.now = now
        var trace = answered
        trace.spend(until: now.monotonicMilliseconds, on: .sending)
        let isSlow = choice.isSlow(trace.milliseconds)
        if isSlow, let line = slowRequests.add(trace, now.monotonicMilliseconds) {
            log(.warning, line)
        }
        if settings.tracing.exportsSpans, isSlow || trace.isSample { emit(.export(trace)) }
    }

    /// Counts the spans that the driver has exported or dropped.
    package func exported(sent: Int, dropped: Int) {
        spans.sent += Int64(sent)
        spans.dropped += Int64(dropped)
    }

    /// Reports how many slow requests had no line, when it is time.
    func reportSlowRequests() {
        if let line = slowRequests.hitDeadline(now.monotonicMilliseconds) { log(.warning, line) }
    }

    // MARK: Requests that wait outside

    /// Records whether requests of a connection wait until the server takes them.
    func note(isHeld: Bool, _ connection: Connection) {
        let time = now.monotonicMilliseconds
        if let since = connection.heldSince, since < time { connection.held = (since, time) }
        if !isHeld {
            connection.heldSince = nil
        } else if connection.heldSince == nil {
            connection.heldSince = time
        }
    }
}

extension TransactionBody {
    /// The path that the transaction writes, or the first one if it writes several.
    ///
    /// An error has none.
    fileprivate var writtenPath: Path? {
        switch self {
        case .create(let create): create.path
        case .delete(let path, _), .setData(let path, _, _), .setACL(let path, _, _): path
        case .multi(let bodies): bodies.first?.writtenPath
        default: nil
        }
    }
}
