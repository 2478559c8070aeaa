/// The number of a transaction: the epoch of its leader, and a counter within the epoch.
///
/// The order of zxids is the order of history.
public struct Zxid: Hashable, Comparable, Sendable {
    /// The 64-bit form on the wire, with the epoch in the high half and the counter in the low
    /// half.
    public var rawValue: Int64

    /// Makes a zxid from its 64-bit form.
    @inlinable
    public init(_ rawValue: Int64) { self.rawValue = rawValue }

    /// Makes a zxid from its two halves.
    @inlinable
    package init(epoch: Epoch, counter: UInt32) {
        self.rawValue = Int64(epoch.rawValue) << 32 | Int64(counter)
    }

    /// The zxid before all transactions.
    public static let zero = Zxid(0)
    /// The zxid that a server without a database reports.
    ///
    /// Such a server neither votes nor can be elected.
    package static let none = Zxid(-1)

    /// The epoch of the leader that made the transaction.
    @inlinable
    package var epoch: Epoch { Epoch(Int32(truncatingIfNeeded: rawValue >> 32)) }

    /// The place of the transaction within its epoch.
    @inlinable
    package var counter: UInt32 { UInt32(truncatingIfNeeded: rawValue) }

    /// Whether this is the start of an epoch, which is never the number of a transaction.
    @inlinable
    package var isEpochStart: Bool { counter == 0 }

    /// The zxid after this one.
    @inlinable
    package var next: Zxid { Zxid(rawValue &+ 1) }

    /// Orders zxids by their number, which is the order of the history.
    @inlinable
    public static func < (left: Zxid, right: Zxid) -> Bool { left.rawValue < right.rawValue }
}

extension Zxid: CustomStringConvertible {
    /// The number in lowercase hex with `0x`, as all ZooKeeper tools print it.
    public var description: String { "0x" + hex }
    /// The number in lowercase hex without a prefix, as in file names.
    package var hex: String { String(UInt64(bitPattern: rawValue), radix: 16) }
}

/// The number of a leadership; no two leaders share one.
public struct Epoch: Hashable, Comparable, Sendable {
    /// The number: 32 bits on the wire.
    public var rawValue: Int32

    /// Makes an epoch from its number.
    @inlinable
    public init(_ rawValue: Int32) { self.rawValue = rawValue }

    /// The epoch before the first leader.
    public static let zero = Epoch(0)

    /// The zxid at which this epoch starts, before its first transaction.
    @inlinable
    public var start: Zxid { Zxid(epoch: self, counter: 0) }

    /// The epoch after this one.
    @inlinable
    public var next: Epoch { Epoch(rawValue &+ 1) }

    /// Orders epochs by their number.
    @inlinable
    public static func < (left: Epoch, right: Epoch) -> Bool { left.rawValue < right.rawValue }
}

extension Epoch: CustomStringConvertible {
    /// The number in decimal.
    public var description: String { String(rawValue) }
}
