import DequeModule

/// The connections with replies that the driver has not taken yet.
struct PendingOutput {
    /// Each connection with output, once.
    private(set) var connections: [Connection] = []
    /// The bytes of replies since the driver last took output, over all connections.
    private(set) var byteCount = 0

    /// The connections whose notifications wait for a later turn, each once.
    private var postponed = Deque<Connection>()
    private let notifiedPerTurn: Int
    /// The notifications of this turn.
    private var notified = 0
    /// The notifications for crowds that their connections have not got yet.
    var run: NotificationRun?

    init(notifiedPerTurn: Int) { self.notifiedPerTurn = notifiedPerTurn }

    var hasPostponed: Bool { !postponed.isEmpty }

    @inline(__always)
    var isEmpty: Bool { connections.isEmpty }

    /// Notes that a connection has output.
    @inline(__always)
    mutating func mark(_ connection: Connection) {
        guard !connection.isDirty else { return }
        connection.isDirty = true
        connections.append(connection)
    }

    /// Notes that a connection has a notification.
    ///
    /// Each connection costs the driver a system call, so a crowd of watchers is spread over many turns.
    /// A reply takes the earlier notifications of its connection along, because they share a buffer.
    mutating func markNotified(_ connection: Connection) {
        notified += 1
        if notified <= notifiedPerTurn { return mark(connection) }
        postpone(connection)
    }

    /// Leaves the output of a connection to a later turn, unless it leaves in this one.
    mutating func postpone(_ connection: Connection) {
        guard !connection.isDirty, !connection.isPostponed else { return }
        connection.isPostponed = true
        postponed.append(connection)
    }

    /// Releases the next postponed connections.
    ///
    /// Their number grows with the notifications, so that a connection collects about 64 at most.
    mutating func beginTurn() {
        for _ in 0..<min(postponed.count, max(notifiedPerTurn, notified / 64)) {
            let connection = postponed.removeFirst()
            connection.isPostponed = false
            mark(connection)
        }
        notified = 0
    }

    /// Counts the bytes of a reply.
    @inline(__always)
    mutating func add(bytes: Int) { byteCount += bytes }

    /// Takes off the bytes of replies that were discarded.
    mutating func discard(bytes: Int) { byteCount -= bytes }

    /// Starts again, because the driver has taken everything.
    mutating func taken() {
        connections.removeAll(keepingCapacity: true)
        byteCount = 0
    }
}
