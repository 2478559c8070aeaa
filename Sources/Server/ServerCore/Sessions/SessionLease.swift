import DequeModule

/// How long a server of an ensemble may let a client believe that its session lives.
///
/// A touch is confirmed when the leader has got it, and a majority has answered that leader afterwards.
/// No leader, present or future, expires the session within one timeout from a confirmed touch.
///
/// A client trusts its connection for two thirds of the timeout after the last bytes. So the server may
/// send freely for less than a third. Later output waits for the next confirmation, and the client's own
/// timer protects its locks, also if this server freezes. All times are monotonic milliseconds.
struct SessionLease {
    /// What happens to the output of the connection.
    enum Verdict { case send, hold, close }

    private let timeout: Int64
    /// The last confirmed touch.
    private var confirmed: Int64
    /// The last touch about which the server has asked.
    private var asked: Int64
    private var touched: Int64
    /// The time since which a touch waits for its confirmation; nil if none waits.
    private var waitsSince: Int64?
    /// The last output that has left although the lease was not fresh.
    private var sentLate = Int64.min

    /// Begins a lease with a touch that the caller knows to be confirmed before the client owns a znode.
    init(timeout: Int32, now: Int64) {
        self.timeout = Int64(timeout)
        (confirmed, asked, touched) = (now, now, now)
    }

    /// Whether output may leave freely.
    ///
    /// The rest of the third is for the network and for the drift of clocks.
    @inline(__always)
    func isFresh(at time: Int64) -> Bool { time <= confirmed + timeout * 3 / 10 }

    /// The time by which a client that has got late output must have lost its connection.
    private var end: Int64 { confirmed + timeout * 4 / 5 }

    /// When the server must close the connection; `.max` while client and server are both silent.
    ///
    /// A client that waits in vain keeps a third of its timeout to find another server.
    var closingTime: Int64 {
        let patient = waitsSince.map { max(confirmed + timeout * 2 / 3, $0 + timeout / 3) } ?? .max
        return isFresh(at: sentLate) ? patient : min(patient, end)
    }

    /// Records a touch; returns when to ask about it, or nil if a question is already planned.
    mutating func touch(now: Int64) -> Int64? {
        guard now > touched else { return nil }
        defer { touched = now }
        waitsSince = waitsSince ?? now
        return touched == asked ? asked + timeout / 10 : nil
    }

    /// Returns the touch that the next question is about.
    mutating func ask() -> Int64 {
        asked = touched
        return asked
    }

    /// Handles the answer about `touch`; returns false if the session may have expired before it.
    mutating func confirm(_ touch: Int64, now: Int64) -> Bool {
        guard touch > confirmed else { return true }
        guard now < confirmed + timeout - timeout / 50 else { return false }
        confirmed = touch
        waitsSince = touched > touch ? min(touched, now) : nil
        return true
    }

    /// Decides on output when the lease is not fresh.
    ///
    /// Notifications for a client that pings seldom do not wait for its next ping. The server sends them,
    /// and must then close the connection in time.
    mutating func judgeLateOutput(canWait: Bool, now: Int64) -> Verdict {
        if waitsSince != nil, canWait { return .hold }
        guard now < end else { return .close }
        sentLate = now
        return .send
    }
}

/// The leases of a server that wait for a question to the leader, or for its answer.
struct LeaseRenewals {
    /// The purpose of a question.
    enum Question {
        case touches([(connection: ConnectionID, touch: Int64)])
        /// Leader only: a client wants to continue its session here.
        case handshake(ConnectionID)
    }

    /// The least time between two questions and between two checks of all leases, in milliseconds.
    static let gap: Int64 = 5

    /// The connections with a touch for the next question.
    var touched: [ConnectionID] = []
    /// The open questions, in order.
    var questions = Deque<Question>()
    var lastQuestion = Int64.min
    var nextQuestion = Int64.max
    /// No connection must be closed before this time.
    var nextCheck = Int64.max

    var nextDeadline: Int64 { min(nextQuestion, nextCheck) }
}
