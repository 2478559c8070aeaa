package import AviaryRecords

/// How a counter is stored.
package enum CounterFormat: Sendable {
    /// Eight bytes, as Curator's `DistributedAtomicLong`.
    case long
    /// Four bytes, as Curator's `SharedCount`.
    case short
    /// Decimal digits, as kazoo's `Counter`.
    case digits

    /// Returns the stored form of a number; nil if it does not fit.
    package func bytes(_ number: Int64) -> [UInt8]? {
        switch self {
        case .long: return Self.bigEndian(number, count: 8)
        case .short: return Int32(exactly: number) == nil ? nil : Self.bigEndian(number, count: 4)
        case .digits: return Array(String(number).utf8)
        }
    }

    /// Reads a number; no data is zero.
    package func number(_ bytes: [UInt8]) -> Int64? {
        if bytes.isEmpty { return 0 }
        switch self {
        case .long, .short:
            guard bytes.count == (self == .long ? 8 : 4), let first = bytes.first else {
                return nil
            }
            return bytes.dropFirst().reduce(Int64(Int8(bitPattern: first))) {
                $0 << 8 | Int64($1)
            }
        case .digits: return Int64(String(decoding: bytes, as: UTF8.self))
        }
    }

    private static func bigEndian(_ number: Int64, count: Int) -> [UInt8] {
        (0..<count).reversed().map { UInt8(truncatingIfNeeded: number >> (8 * Int64($0))) }
    }
}

/// Adds to a counter, and returns its new value.
///
/// A missing counter begins at zero.
package struct CounterProcedure: Procedure {
    let path: Path
    let format: CounterFormat
    let amount: Int64
    let acl: [ACL]
    private var sum: Int64 = 0
    private var isChanging = false
    private var isCaughtUp = false

    package init(path: Path, format: CounterFormat, amount: Int64, acl: [ACL]) {
        self.path = path
        self.format = format
        self.amount = amount
        self.acl = acl
    }

    package mutating func next(
        _ reply: RecipeReply?, session: SessionID
    ) -> ProcedureStep<Int64> {
        if isChanging {
            isChanging = false
            switch reply {
            case .committed: return .done(sum)
            case .failed(.badVersion), .failed(.nodeExists), .failed(.noNode): break
            case .failed(let code): return .fail(code, path)
            default: break
            }
            // Another client was faster.
            return .ask(.getData(path, watch: false))
        }
        let (path, acl) = (path, acl)
        switch reply {
        case .data(let bytes, let stat):
            guard let number = format.number(bytes) else { return refuse(.marshallingError) }
            return change(number) { .setData(path, data: $0, version: stat.version) }
        case .failed(.noNode):
            return change(0) { .create(path, data: $0, acl: acl, .persistent) }
        case .failed(let code): return refuse(code)
        default: return .ask(.getData(path, watch: false))
        }
    }

    /// Fails because of a read, unless a server that lags behind may have shown an old state.
    private mutating func refuse(_ code: ErrorCode) -> ProcedureStep<Int64> {
        if isCaughtUp { return .fail(code, path) }
        isCaughtUp = true
        return .ask(.catchUp(path))
    }

    private mutating func change(
        _ number: Int64, _ make: ([UInt8]) -> RecipeChange
    ) -> ProcedureStep<Int64> {
        let (sum, isTooGreat) = number.addingReportingOverflow(amount)
        guard !isTooGreat, let bytes = format.bytes(sum) else { return refuse(.badArguments) }
        self.sum = sum
        isChanging = true
        return .commit([make(bytes)])
    }
}
