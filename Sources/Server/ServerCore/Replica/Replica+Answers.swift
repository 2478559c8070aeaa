import AviaryJute
import AviaryRecords
import Tree

// Replies leave in the order of the requests. When the request at the head of a connection's queue
// can be answered, so are the requests after it that need not wait.

extension Replica {
    /// Answers requests from the head of the queue, until one has to wait.
    func answerReady(_ connection: Connection) {
        catchUp(connection)
        while connection.state == .established, let head = connection.outstanding.first {
            let isOverfull =
                connection.output.count
                > (connection.dialect == .keeper ? keeperReplySizeMax : Connection.outputMax)
                || output.byteCount > settings.outputMaxOfAll && connection.owesEnough
            if isOverfull { return closeOverfull(connection) }
            switch head.kind {
            case .write: return
            case .sync(_, isDone: false): return
            case .sync(let path, isDone: true):
                dequeue(connection)
                let start = connection.output.beginReply(head.xid, zxid: lastZxid, .ok)
                connection.output.writeString(path.map { Path($0).repaired.string })
                finish(start, head, connection, isRefused: false)
            case .read(let body):
                dequeue(connection)
                var reader = JuteReader(body.rawSpan)
                answerRead(head.xid, head.type, &reader, connection, since: head.since)
                account(forAnswerTo: head.type, connection) { head.type.path(in: body.rawSpan) }
                if head.type == .closeSession { return localSessionClosed(connection) }
            case .oversized(let count):
                dequeue(connection)
                let start = connection.output.beginReply(head.xid, zxid: lastZxid, .ok)
                let codes: [ErrorCode] = (0..<count).map {
                    $0 == 0 ? .badArguments : .runtimeInconsistency
                }
                MultiReply.write(
                    codes.map { .error($0) }, of: codes.map { .error($0) }, to: &connection.output)
                finish(start, head, connection, isRefused: true)
            case .failed(let code, let zxid):
                dequeue(connection)
                let start = connection.output.beginReply(head.xid, zxid: zxid ?? lastZxid, code)
                finish(start, head, connection, isRefused: true)
                if code == .unimplemented { return close(connection) }
            }
        }
        guard connection.outstanding.isEmpty, connection.state == .established else { return }
        connection.share.promisedBytes = 0
        if !connection.isThrottled { resume(connection) }
    }

    /// Closes a connection whose unsent answers take too much memory.
    ///
    /// The answers cannot be delayed: a read must be answered before later writes change the tree.
    private func closeOverfull(_ connection: Connection) {
        logClosing(
            connection, "answers",
            "\(connection.output.count) bytes of answers behind one write, and more to come")
        output.discard(bytes: connection.output.count)
        connection.output = JuteWriter(capacity: 512)
        close(connection)
    }

    private func dequeue(_ connection: Connection) {
        release(connection.outstanding.removeFirst(), of: connection)
    }

    /// Frees the room of a request that was answered or given up.
    func release(_ request: Connection.Outstanding, of connection: Connection) {
        connection.share.weight -= request.weight
        load.remove(request)
        if request.isInWindow { turns.window.remove(request.weight) }
    }

    private func finish(
        _ start: Int, _ request: Connection.Outstanding, _ connection: Connection, isRefused: Bool
    ) {
        connection.output.endFrame(start)
        answered(
            request.type, since: request.since, zxid: lastZxid, from: start, connection,
            isRefused: isRefused)
        if choice.isPending { traceWithoutTransaction(request, connection) }
    }

    /// Records a reply in the statistics.
    ///
    /// It runs from `start` to the end of the connection's output. `isRefused`: whether the request
    /// is a refused write, or was refused before the server looked at it.
    func answered(
        _ type: OpCode, since: Int64, zxid: Zxid, from start: Int, _ connection: Connection,
        isRefused: Bool = false
    ) {
        if !isRefused { metrics.operations.add(type) }
        let size = connection.output.count - start
        output.mark(connection)
        output.add(bytes: size)
        accounting.add(sent: size)
        statistics.answered(size - 4)
        connection.statistics.sent += 1
        let latency = max(0, now.monotonicMilliseconds - since)
        connection.statistics.lastOperation = type
        connection.statistics.lastZxid = zxid
        connection.statistics.lastResponseAt = now.wallMilliseconds
        connection.statistics.lastLatency = latency
        // Pings count for the connection but not for the server, as in Apache ZooKeeper.
        connection.statistics.latency.record(latency)
        guard type != .ping else { return }
        statistics.latency.record(latency)
        metrics.record(WriteRequest.isWrite(type) ? .updatelatency : .readlatency, latency)
        if choice.isMade(latency: latency, size: size) {
            choose(since: since, from: start, connection)
        }
    }

    /// Answers the write whose transaction has been applied: the oldest one of the session.
    func answerWrite(_ transaction: Transaction, _ applied: Applied) {
        let header = transaction.header
        let connection = clients[header.session]
        noteCommit(of: header, connection)
        guard let connection else { return awaited.received(header) }
        catchUp(connection)
        if header.type == .createSession {
            // A local session that becomes global is not new.
            if connection.state == .establishing { metrics.operations.add(.createSession) }
            return established(connection, header.session, by: header.zxid)
        }
        let isOfPredecessor = !isPrimary && isOfPredecessor(header, connection)
        guard !isOfPredecessor, let head = connection.outstanding.first,
            isResult(header, of: head)
        else {
            // No request here waits for this transaction: the session has expired, or another
            // server's client asked for it.
            assert(
                isOfPredecessor || !connection.outstanding.contains { isResult(header, of: $0) },
                "a result came before the answer to an earlier request")
            if header.type == .closeSession { reset(connection) }
            return
        }
        if let multi = head.extended, retries(multi, after: transaction, connection) { return }
        dequeue(connection)
        if case .error(.sessionMoved) = transaction.body { return close(connection) }
        var code: ErrorCode = if case .error(let code) = transaction.body { code } else { .ok }
        let failure = head.extended?.failure(in: transaction.body)
        if head.type != .multi, let failure { code = failure.code }
        if let refusal = head.refusal, code != .ok { code = refusal }
        let start = connection.output.beginReply(head.xid, zxid: header.zxid, code)
        var audited = head.audited
        if let multi = head.extended, failure == nil, case .multi(let bodies) = transaction.body,
            case .multi(let results) = applied.result
        {
            multi.writeReply(head.type, results, of: bodies, to: &connection.output)
            if audited != nil { audited = AuditEntry.list(of: .multi(multi.performed(by: bodies))) }
        } else if code == .ok {
            writeResult(applied, transaction, of: head.type, to: &connection.output)
        }
        connection.output.endFrame(start)
        answered(
            head.type, since: head.since, zxid: header.zxid, from: start, connection,
            isRefused: code != .ok)
        account(forAnswerTo: head.type, connection) { transaction.body.changedPath }
        if let audited { audit(audited, code, applied, connection) }
        if choice.isPending { traceWrite(head.type, transaction, connection) }
        if header.type == .closeSession { return close(connection) }
        answerReady(connection)
    }

    /// Whether a transaction is the result of a request.
    ///
    /// A server that proposes transactions itself compares the zxid. A learner compares the session
    /// and the xid. A client that takes over a session counts its xids from the start again: see
    /// `isOfPredecessor`.
    func isResult(
        _ header: TransactionHeader, of request: Connection.Outstanding
    ) -> Bool {
        guard case .write = request.kind, request.xid == header.cxid,
            header.type == (request.extended == nil ? request.type : .multi)
                || header.type == .error
        else { return false }
        return request.zxid.map { $0 == header.zxid } ?? !isPrimary
    }

    private func writeResult(
        _ applied: Applied, _ transaction: Transaction, of type: OpCode,
        to output: inout JuteWriter
    ) {
        if case .multi(let results) = applied.result, case .multi(let bodies) = transaction.body {
            MultiReply.write(results, of: bodies, to: &output)
        } else if type == .reconfig, case .changed(let stat) = applied.result {
            output.writeBuffer(Array(membership.text.utf8))
            stat.write(to: &output)
        } else {
            MultiReply.writePayload(applied.result, of: type, to: &output)
        }
    }
}

/// The body of the reply to a multi, and the payloads that it shares with single writes.
enum MultiReply {
    static func write(
        _ results: [TransactionResult], of bodies: [TransactionBody], to output: inout JuteWriter
    ) {
        for (result, body) in zip(results, bodies) { write(result, of: body, to: &output) }
        MultiHeader.end.write(to: &output)
    }

    /// Writes the result of one operation, with its header.
    static func write(
        _ result: TransactionResult, of body: TransactionBody, to output: inout JuteWriter
    ) {
        if case .error(let code) = result {
            MultiHeader(type: .error, error: code).write(to: &output)
            output.writeInt32(code.rawValue)
        } else {
            let type = replyType(of: body.type)
            MultiHeader(type: type, error: .ok).write(to: &output)
            writePayload(result, of: type, to: &output)
        }
    }

    /// Returns the type in the reply: all newer kinds of create are answered as `create2`.
    private static func replyType(of type: OpCode) -> OpCode {
        type == .createContainer || type == .createTTL ? .create2 : type
    }

    /// Writes the result of a successful operation, after its header.
    static func writePayload(
        _ result: TransactionResult, of type: OpCode, to output: inout JuteWriter
    ) {
        switch result {
        case .created(let path, let stat):
            output.writeBuffer(path.bytes)
            if type != .create { stat.write(to: &output) }
        case .changed(let stat): stat.write(to: &output)
        case .deleted, .checked, .sessionCreated, .sessionClosed, .error, .multi: break
        }
    }
}
