import AviaryJute
public import AviaryRecords

// Several reads in one request. A server of ZooKeeper 3.6 or later is needed.

/// One operation of a `ZooKeeperClient.multiRead(_:)` request.
@nonexhaustive
public enum ReadOperation: Hashable, Sendable {
    /// Reads the data and the stat of a znode.
    case getData(Path)
    /// Reads the names of a znode's children.
    case getChildren(Path)

    /// The path of the znode.
    public var path: Path {
        switch self {
        case .getData(let path), .getChildren(let path): path
        }
    }

    fileprivate var opCode: OpCode {
        switch self {
        case .getData: .getData
        case .getChildren: .getChildren
        }
    }
}

/// The result of one operation of a `ZooKeeperClient.multiRead(_:)` request.
@nonexhaustive
public enum ReadResult: Equatable, Sendable {
    /// The data and the stat of the znode.
    case data(ZnodeData)
    /// The names of the children, in no particular order.
    case children([String])
    /// The read has failed, for example with `noNode`; the others are not affected.
    case failure(ZooKeeperError)
}

extension ZooKeeperClient {
    /// Reads several znodes in one request.
    ///
    /// Returns one result for each operation, in the same order. No write comes between the reads.
    /// They set no watches.
    ///
    /// ```swift
    /// let results = try await client.multiRead([.getData("/config/a"), .getChildren("/config")])
    /// ```
    public func multiRead(
        _ operations: [ReadOperation]
    ) async throws(ZooKeeperError) -> [ReadResult] {
        for (place, operation) in operations.enumerated() {
            try check(operation.path, operation: place)
        }
        let body = try await call(.multiRead, path: nil) { writer in
            for operation in operations {
                MultiHeader(type: operation.opCode, error: ErrorCode(rawValue: -1))
                    .write(to: &writer)
                WatchableRequest(path: absolute(operation.path), watch: false).write(to: &writer)
            }
            MultiHeader.end.write(to: &writer)
        }
        return try decode(body, path: nil) { reader throws(JuteError) in
            var results: [ReadResult] = []
            for (place, operation) in operations.enumerated() {
                let header = try MultiHeader(from: &reader)
                switch header.type {
                case .getData: results.append(.data(try ZnodeData(from: &reader)))
                case .getChildren:
                    let names = try reader.readStrings() ?? []
                    results.append(.children(names.map(\.description)))
                case .error:
                    let code = ErrorCode(rawValue: try reader.readInt32())
                    let error = ZooKeeperError(code, path: operation.path, operation: place)
                    results.append(.failure(error))
                default: throw .invalidValue
                }
            }
            return results
        }
    }
}
