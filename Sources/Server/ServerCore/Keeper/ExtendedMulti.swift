import AviaryJute
import AviaryRecords
import Tree

/// A write with extended operations, from its request until its reply.
///
/// In the transaction each operation has one part. The exception is a successful `removeRecursive`: it
/// has a delete for each znode, and then a check.
final class ExtendedMulti {
    struct Operation {
        let type: OpCode
        let request: WriteRequest
        /// The place of the operation and its header in `body`.
        let range: Range<Int>
    }

    /// The request as the body of a multi.
    let body: [UInt8]
    let operations: [Operation]
    /// The last multi that a leader without the extensions has got in its place.
    var translation: [UInt8]?

    /// Reads a multi, or a single operation as a multi of one.
    init(_ type: OpCode, _ bytes: RawSpan) throws(JuteError) {
        var writer = JuteWriter(capacity: bytes.byteCount + 18)
        if type != .multi { ExtendedMulti.header(type).write(to: &writer) }
        writer.writeBytes(bytes)
        if type != .multi { MultiHeader.end.write(to: &writer) }
        let body = writer.copyBytes()
        var reader = JuteReader(body.rawSpan)
        operations = try ExtendedMulti.readOperations(&reader)
        self.body = body
        guard type == .multi || operations.count == 1 else { throw .invalidValue }
    }

    static func readOperations(_ reader: inout JuteReader) throws(JuteError) -> [Operation] {
        var operations: [Operation] = []
        while true {
            let start = reader.offset
            let header = try MultiHeader(from: &reader)
            if header.isDone { return operations }
            let request =
                header.type.isExtendedWrite
                ? .extended(try ExtendedWrite(type: header.type, from: &reader))
                : try WriteRequest.readOperation(header.type, from: &reader)
            switch request {
            // As in `WriteRequest.readMulti`, a create without an ACL must not reach a leader.
            case .create(let create), .extended(.createIfNotExists(let create)):
                if create.acl == nil { throw .invalidValue }
            default: break
            }
            operations.append(
                Operation(type: header.type, request: request, range: start..<reader.offset))
        }
    }

    private static func header(_ type: OpCode) -> MultiHeader {
        MultiHeader(type: type, error: ErrorCode(rawValue: -1))
    }

    // MARK: Under a leader without the extensions

    /// The error for a request that `translated` cannot express; nil if it can.
    var translationRefusal: ErrorCode? {
        for operation in operations {
            guard case .extended(let write) = operation.request else { continue }
            if operation.type != .createIfNotExists { return .unimplemented }
            if write.isSequential { return .badArguments }
        }
        return nil
    }

    /// Returns an ordinary multi, in which each `createIfNotExists` is a check or a create.
    ///
    /// The choice is a guess from this server's tree. With a wrong guess, the multi fails as a whole.
    func translated(over tree: DataTree) -> [UInt8] {
        var writer = JuteWriter(capacity: body.count)
        var exists: [Path?: Bool] = [:]
        for operation in operations {
            let bytes = Array(body[operation.range])
            switch operation.request {
            case .extended(let write):
                if exists.updateValue(true, forKey: write.path) ?? (tree.find(write.path) != nil) {
                    ExtendedMulti.header(.check).write(to: &writer)
                    CheckVersionRequest(path: write.path, version: -1).write(to: &writer)
                } else {
                    writer.writeBytes(bytes)
                    writer.replaceInt32(
                        at: writer.count - bytes.count, with: OpCode.create.rawValue)
                }
                continue
            case .create(let create) where ![2, 3, 6].contains(create.flags):
                exists[create.path] = true
            case .delete(let path, _): exists[path] = false
            default: break
            }
            writer.writeBytes(bytes)
        }
        MultiHeader.end.write(to: &writer)
        return writer.copyBytes()
    }

    // MARK: The result

    /// Returns the operation that has failed, with its error; nil after a success.
    func failure(in transaction: TransactionBody) -> (type: OpCode, code: ErrorCode)? {
        guard case .multi(let bodies) = transaction else { return nil }
        for case (let operation, .error(let code)) in zip(operations, bodies) {
            return (operation.type, code)
        }
        return nil
    }

    /// Returns the places of each operation's parts in a successful transaction.
    private func parts(in bodies: [TransactionBody]) -> [(Operation, ClosedRange<Int>)] {
        var next = 0
        return operations.compactMap { operation in
            let first = next
            while operation.type == .removeRecursive, next < bodies.count,
                case .delete = bodies[next]
            { next += 1 }
            defer { next += 1 }
            return next < bodies.count ? (operation, first...next) : nil
        }
    }

    /// Writes the reply to a successful request of this type.
    func writeReply(
        _ type: OpCode, _ results: [TransactionResult], of bodies: [TransactionBody],
        to output: inout JuteWriter
    ) {
        for (operation, places) in parts(in: bodies) {
            guard case .extended(let write) = operation.request else {
                if type == .multi {
                    MultiReply.write(
                        results[places.lowerBound], of: bodies[places.lowerBound], to: &output)
                }
                continue
            }
            if type == .multi { MultiHeader(type: operation.type, error: .ok).write(to: &output) }
            if operation.type == .createIfNotExists { output.writeBuffer(write.path.bytes) }
        }
        if type == .multi { MultiHeader.end.write(to: &output) }
    }

    /// Returns what a successful request has done, as ordinary operations.
    func performed(by bodies: [TransactionBody]) -> [WriteRequest] {
        parts(in: bodies).flatMap { operation, places -> [WriteRequest] in
            guard case .extended(let write) = operation.request else { return [operation.request] }
            return bodies[places].compactMap { body in
                switch (body, write) {
                case (.create, .createIfNotExists(let create)): .create(create)
                case (.delete(let path, _), _): .delete(path, version: -1)
                default: nil
                }
            }
        }
    }
}
