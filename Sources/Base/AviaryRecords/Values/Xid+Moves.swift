extension Xid {
    /// The xid of the error transaction which records that a session has got a new connection.
    package static let moved = Xid(.min + 1)
}
