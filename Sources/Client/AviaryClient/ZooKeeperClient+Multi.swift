import AviaryJute
public import AviaryRecords

// Several operations in one transaction: the server performs all of them, with one zxid, or none.

/// One operation of a `ZooKeeperClient.multi(_:)` request.
@nonexhaustive
public enum MultiOperation: Equatable, Sendable {
    /// Creates a znode.
    case create(Path, data: [UInt8]? = nil, acl: [ACL] = ACL.open, mode: CreateMode = .persistent)
    /// Deletes a znode without children. Version -1 matches any version.
    case delete(Path, version: Int32 = -1)
    /// Replaces the data of a znode. Version -1 matches any version.
    case setData(Path, data: [UInt8]?, version: Int32 = -1)
    /// Changes nothing, but fails the whole request if the znode has another data version.
    case check(Path, version: Int32)

    /// Creates a znode with a text as its data.
    public static func create(
        _ path: Path, data: String, acl: [ACL] = ACL.open, mode: CreateMode = .persistent
    ) -> MultiOperation {
        .create(path, data: Array(data.utf8), acl: acl, mode: mode)
    }

    /// Replaces the data of a znode by a text.
    ///
    /// Version -1 matches any version.
    public static func setData(
        _ path: Path, data: String, version: Int32 = -1
    ) -> MultiOperation {
        .setData(path, data: Array(data.utf8), version: version)
    }

    /// The path of the znode that the operation changes or checks.
    public var path: Path {
        switch self {
        case .create(let path, _, _, _), .delete(let path, _), .setData(let path, _, _),
            .check(let path, _):
            path
        }
    }

    fileprivate var isSequential: Bool {
        if case .create(_, _, _, let mode) = self { return mode.isSequential }
        return false
    }

    fileprivate func write(_ absolute: Path, to writer: inout JuteWriter) {
        func header(_ type: OpCode) {
            MultiHeader(type: type, error: ErrorCode(rawValue: -1)).write(to: &writer)
        }
        switch self {
        case .create(_, let data, let acl, let mode):
            header(mode.opCode)
            let request = CreateRequest(path: absolute, data: data, acl: acl, flags: mode.flags)
            mode.write(request, to: &writer)
        case .delete(_, let version):
            header(.delete)
            DeleteRequest(path: absolute, version: version).write(to: &writer)
        case .setData(_, let data, let version):
            header(.setData)
            SetDataRequest(path: absolute, data: data, version: version).write(to: &writer)
        case .check(_, let version):
            header(.check)
            CheckVersionRequest(path: absolute, version: version).write(to: &writer)
        }
    }
}

/// The result of one operation of a successful `ZooKeeperClient.multi(_:)` request.
@nonexhaustive
public enum MultiResult: Equatable, Sendable {
    /// The znode was created: its path, with the number of a sequential znode, and its stat.
    ///
    /// The stat is nil if the server did not send it.
    case created(Path, Stat?)
    /// The znode was deleted.
    case deleted
    /// The data was replaced: the stat after the change.
    case dataSet(Stat)
    /// The znode has the expected version.
    case checked
}

extension ZooKeeperClient {
    /// Performs all operations in one transaction, or none of them.
    ///
    /// Returns one result for each operation, in the same order. If an operation fails, the error
    /// contains its code, its path, and its index in `operations`; then nothing was changed.
    @discardableResult
    public func multi(
        _ operations: [MultiOperation]
    ) async throws(ZooKeeperError) -> [MultiResult] {
        for (place, operation) in operations.enumerated() {
            try check(operation.path, isPrefix: operation.isSequential, operation: place)
        }
        let body = try await call(.multi, path: nil) { writer in
            for operation in operations {
                let path = absolute(operation.path, isPrefix: operation.isSequential)
                operation.write(path, to: &writer)
            }
            MultiHeader.end.write(to: &writer)
        }
        let results = try decode(body, path: nil) { reader throws(JuteError) in
            try Self.readResults(&reader, countMax: operations.count)
        }
        var succeeded: [MultiResult] = []
        for (place, result) in results.enumerated() {
            switch result {
            case .success(.created(let path, let stat)):
                succeeded.append(.created(relative(path), stat))
            case .success(let value):
                succeeded.append(value)
            case .failure(let code) where code == .ok || code == .runtimeInconsistency:
                // This operation did not fail itself: the server skipped or undid it because
                // another failed.
                continue
            case .failure(let code):
                throw ZooKeeperError(code, path: operations[place].path, operation: place)
            }
        }
        guard succeeded.count == operations.count else {
            throw ZooKeeperError(
                .marshallingError, "the server's reply to a multi is incomplete",
                mayHaveBeenPerformed: true)
        }
        return succeeded
    }

    private static func readResults(
        _ reader: inout JuteReader, countMax: Int
    ) throws(JuteError) -> [Result<MultiResult, ErrorCode>] {
        var results: [Result<MultiResult, ErrorCode>] = []
        while true {
            let header = try MultiHeader(from: &reader)
            if header.isDone { return results }
            guard results.count < countMax else { throw .invalidValue }
            switch header.type {
            case .create: results.append(.success(.created(try reader.readPath(), nil)))
            case .create2:
                let response = try Create2Response(from: &reader)
                results.append(.success(.created(response.path, response.stat)))
            case .delete: results.append(.success(.deleted))
            case .setData: results.append(.success(.dataSet(try Stat(from: &reader))))
            case .check: results.append(.success(.checked))
            case .error:
                let code = ErrorCode(rawValue: try reader.readInt32())
                results.append(.failure(code == .noRoom ? .quotaExceeded : code))
            default: throw .invalidValue
            }
        }
    }
}
