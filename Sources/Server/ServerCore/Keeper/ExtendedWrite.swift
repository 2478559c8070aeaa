import AviaryJute
import AviaryRecords

/// An operation of a multi that only Keeper's dialect has.
enum ExtendedWrite: Equatable {
    case checkNotExists(Path, version: Int32)
    case createIfNotExists(CreateOperation)
    case removeRecursive(Path, limit: Int)
    case checkStat(Path, version: Int32, Stat)
    case tryRemove(Path, version: Int32)

    init(type: OpCode, from reader: inout JuteReader) throws(JuteError) {
        if type == .createIfNotExists {
            guard case .create(let create) = try WriteRequest.readOperation(.create, from: &reader)
            else { throw .invalidValue }
            self = .createIfNotExists(create)
            return
        }
        let path = try reader.readPath()
        let number = try reader.readInt32()
        switch type {
        case .checkNotExists: self = .checkNotExists(path, version: number)
        case .removeRecursive: self = .removeRecursive(path, limit: Int(UInt32(bitPattern: number)))
        case .checkStat: self = .checkStat(path, version: number, try Stat(from: &reader))
        case .tryRemove: self = .tryRemove(path, version: number)
        default: throw .invalidValue
        }
    }

    var path: Path {
        switch self {
        case .createIfNotExists(let create): create.path ?? .root
        case .checkNotExists(let path, _), .removeRecursive(let path, _),
            .checkStat(let path, _, _), .tryRemove(let path, _):
            path
        }
    }

    /// Whether this is a `createIfNotExists` of a sequential znode, which has no meaning.
    var isSequential: Bool {
        if case .createIfNotExists(let create) = self {
            create.flags == 2 || create.flags == 3
        } else {
            false
        }
    }

    /// The part of a transaction that changes nothing, and marks this operation.
    var mark: TransactionBody { .check(path, version: -1) }
}
