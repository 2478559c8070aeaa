public import AviaryClient
import AviaryRecipeMachines
public import AviaryRecords

/// A whole number that any number of clients change.
///
/// Each change happens exactly once, also if the connection is lost. For this the client creates a
/// short-lived znode below `PATH.receipts` with each change.
public struct SharedCounter: Sendable {
    /// How the number is stored.
    ///
    /// It decides which clients of other libraries can use the counter too.
    @nonexhaustive
    public enum Format: Equatable, Sendable {
        /// Eight bytes, as Curator's `DistributedAtomicLong`.
        case curator
        /// Four bytes, as Curator's `SharedCount`, and as kazoo's `Counter` with `support_curator`.
        case curatorSharedCount
        /// Decimal digits, as kazoo's `Counter`.
        case kazoo

        var stored: CounterFormat {
            switch self {
            case .curator: .long
            case .curatorSharedCount: .short
            case .kazoo: .digits
            }
        }
    }

    private let client: ZooKeeperClient
    private let path: Path
    private let format: Format
    private let acl: [ACL]

    /// Describes the counter at `path`; this sends no request.
    public init(
        _ client: ZooKeeperClient, _ path: Path, format: Format = .curator, acl: [ACL] = ACL.open
    ) {
        self.client = client
        self.path = path
        self.format = format
        self.acl = acl
    }

    /// Adds `amount`, which can be negative, and returns the new value.
    ///
    /// A missing counter begins at zero. Throws `refused(.badArguments)` if the result is too great
    /// for the format, and `refused(.marshallingError)` if the znode contains no number of the
    /// format. Throws `uncertain` if the limit, a cancellation or the end of the session leaves open
    /// whether the change has happened.
    @discardableResult
    public func add(
        _ amount: Int64, within limit: Duration? = nil
    ) async throws(RecipeError) -> Int64 {
        let steps = CounterProcedure(path: path, format: format.stored, amount: amount, acl: acl)
        return try await client.perform(steps, at: path, within: limit)
    }

    /// Returns the value; a missing counter has the value zero.
    ///
    /// The value includes each addition that any client has completed before this call, unless the
    /// server is read-only. Throws `refused(.marshallingError)` if the znode contains no number of the
    /// format.
    public func value() async throws(RecipeError) -> Int64 {
        let data: [UInt8]
        do throws(ZooKeeperError) {
            try await client.catchUp(path)
            data = try await client.getData(path).data ?? []
        } catch {
            if error.code == .noNode { return 0 }
            throw RecipeError(error, path)
        }
        guard let value = format.stored.number(data) else {
            throw RecipeError(.refused(.marshallingError), path)
        }
        return value
    }
}

/// Numbers of which no two clients get the same.
///
/// The client reserves several numbers with one request. Numbers that a client has reserved and not
/// used are lost.
public actor SequenceIDs {
    private let counter: SharedCounter
    private let blockSize: Int64
    private var next: Int64 = 1
    private var last: Int64 = 0

    /// Describes the sequence at `path`, which begins at 1; this sends no request.
    public init(_ client: ZooKeeperClient, _ path: Path, blockSize: Int = 100) {
        self.counter = SharedCounter(client, path)
        self.blockSize = Int64(max(blockSize, 1))
    }

    /// Returns the next number of this client.
    ///
    /// The numbers of one client grow. Throws the errors of `SharedCounter.add(_:within:)`.
    public func take() async throws(RecipeError) -> Int64 {
        while next > last {
            let end = try await counter.add(blockSize)
            // Another call may have reserved a block in the meantime. This one is then not needed, or
            // its numbers are too small now.
            guard next > last, end > last else { continue }
            next = end - blockSize + 1
            last = end
        }
        defer { next += 1 }
        return next
    }
}
