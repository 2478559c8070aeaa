/// The type of a request or a transaction.
public struct OpCode: RawRepresentable, Hashable, Sendable {
    /// The number of the type: 32 bits on the wire.
    public var rawValue: Int32

    /// Makes a type from its number.
    @inlinable
    public init(rawValue: Int32) { self.rawValue = rawValue }

    @usableFromInline
    init(_ rawValue: Int32) { self.rawValue = rawValue }

    /// A watch notification; not a request.
    public static let notification = OpCode(0)
    /// Creates a znode; the reply has only the path.
    public static let create = OpCode(1)
    /// Deletes a znode.
    public static let delete = OpCode(2)
    /// Returns a znode's stat, if the znode exists.
    public static let exists = OpCode(3)
    /// Returns a znode's data and stat.
    public static let getData = OpCode(4)
    /// Changes a znode's data.
    public static let setData = OpCode(5)
    /// Returns a znode's ACL and stat.
    public static let getACL = OpCode(6)
    /// Changes a znode's ACL.
    public static let setACL = OpCode(7)
    /// Returns the names of a znode's children.
    public static let getChildren = OpCode(8)
    /// Waits until this server has all writes that the leader had committed.
    public static let sync = OpCode(9)
    /// Keeps the session alive.
    public static let ping = OpCode(11)
    /// Returns the names of a znode's children, and its stat.
    public static let getChildren2 = OpCode(12)
    /// Checks a znode's version, inside a multi.
    public static let check = OpCode(13)
    /// Performs several writes, either all or none.
    public static let multi = OpCode(14)
    /// Creates a znode; the reply has the path and the stat.
    public static let create2 = OpCode(15)
    /// Changes the members of the ensemble.
    public static let reconfig = OpCode(16)
    /// Checks whether the client has a watch on a path.
    public static let checkWatches = OpCode(17)
    /// Removes watches of the client from a path.
    public static let removeWatches = OpCode(18)
    /// Creates a container znode.
    public static let createContainer = OpCode(19)
    /// Deletes an empty container or an expired TTL znode.
    ///
    /// Only the server itself sends this.
    public static let deleteContainer = OpCode(20)
    /// Creates a znode with a time to live.
    public static let createTTL = OpCode(21)
    /// Performs several reads.
    public static let multiRead = OpCode(22)
    /// Adds credentials to the connection.
    public static let auth = OpCode(100)
    /// Sets watches again after a reconnect.
    public static let setWatches = OpCode(101)
    /// Carries a step of a SASL login.
    public static let sasl = OpCode(102)
    /// Returns the paths of the session's ephemeral znodes.
    public static let getEphemerals = OpCode(103)
    /// Returns the number of all znodes below a path.
    public static let getAllChildrenNumber = OpCode(104)
    /// Sets watches again after a reconnect, including persistent ones.
    public static let setWatches2 = OpCode(105)
    /// Adds a persistent watch.
    public static let addWatch = OpCode(106)
    /// Returns the identities of the connection.
    public static let whoAmI = OpCode(107)
    /// Opens a session.
    public static let createSession = OpCode(-10)
    /// Closes a session.
    public static let closeSession = OpCode(-11)
    /// Marks a failed operation or transaction.
    public static let error = OpCode(-1)
}
