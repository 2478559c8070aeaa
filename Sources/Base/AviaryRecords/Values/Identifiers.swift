/// The id of a server in its ensemble, from `myid`; `ServerID.refusal` has the rules for it.
public struct ServerID: Hashable, Comparable, Sendable {
    /// The id as 64 bits on the wire.
    public var rawValue: Int64

    /// Makes a server id from its number.
    @inlinable
    public init(_ rawValue: Int64) { self.rawValue = rawValue }

    /// Orders ids by their number.
    @inlinable
    public static func < (left: ServerID, right: ServerID) -> Bool {
        left.rawValue < right.rawValue
    }
}

extension ServerID: CustomStringConvertible {
    /// The id in decimal.
    public var description: String { String(rawValue) }
}

/// The id of a client's session.
///
/// An ensemble never uses an id twice.
public struct SessionID: Hashable, Comparable, Sendable {
    /// The id as 64 bits on the wire.
    ///
    /// The top byte is the lowest byte of the id of the server that created the session.
    public var rawValue: Int64

    /// Makes a session id from its number.
    @inlinable
    public init(_ rawValue: Int64) { self.rawValue = rawValue }

    /// The value for no session, as in the request of a new client and in the owner of a persistent
    /// znode.
    public static let none = SessionID(0)

    /// Orders ids by their number.
    @inlinable
    public static func < (left: SessionID, right: SessionID) -> Bool {
        left.rawValue < right.rawValue
    }
}

extension SessionID: CustomStringConvertible {
    /// The id in lowercase hex with `0x`.
    public var description: String {
        "0x" + String(UInt64(bitPattern: rawValue), radix: 16)
    }
}

/// The number of a client's request, which the reply repeats.
public struct Xid: Hashable, Sendable {
    /// The number as 32 bits on the wire.
    public var rawValue: Int32

    /// Makes an xid from its number.
    @inlinable
    public init(_ rawValue: Int32) { self.rawValue = rawValue }

    /// The xid of watch notifications.
    public static let notification = Xid(-1)
    /// The xid of pings and their replies.
    public static let ping = Xid(-2)
    /// The xid of requests that add credentials.
    public static let auth = Xid(-4)
    /// The xid of the setWatches request that a client sends after a reconnect.
    public static let setWatches = Xid(-8)
}
