import AviaryRecords

/// Generates session ids that no other server of the ensemble generates.
///
/// The top byte is the lowest byte of the server's id. The next 40 bits are the time at which the
/// server started, and the rest is a counter. The time comes from the wall clock: unlike a
/// monotonic clock it does not begin again at a reboot. So ids of an earlier run do not repeat,
/// unless the wall clock is set back.
struct SessionIDGenerator {
    private var next: Int64

    /// Creates a generator for the server `id`, which started at `milliseconds`.
    init(server id: ServerID, milliseconds: Int64) {
        let clock = (UInt64(truncatingIfNeeded: milliseconds) << 24) >> 8
        self.next = Int64(bitPattern: clock | (UInt64(truncatingIfNeeded: id.rawValue) << 56))
        // For the servers 0, 128 and 255, an id can look like the owner value of a znode without a
        // session.
        switch OwnerKind(next) {
        case .ephemeral: break
        case .persistent, .container: next &+= 1
        case .timeToLive: next |= 1 << 40
        }
    }

    /// Returns the next id.
    mutating func make() -> SessionID {
        defer { next &+= 1 }
        return SessionID(next)
    }
}
