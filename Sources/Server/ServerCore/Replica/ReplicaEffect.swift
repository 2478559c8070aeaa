package import AviaryRecords
package import Quorum
package import Storage

/// A request of a replica to its driver.
///
/// Disk access is separate: it goes through `ReplicaDisk`.
///
/// The driver must perform the effects in the order of the list. If a message says that something
/// is durable, it was durable before the effect that sends the message was added to the list.
package enum ReplicaEffect: Equatable, Sendable {
    /// Close the connection after its output has been written.
    case closeClient(ConnectionID)
    /// Close the connection now, and discard its unsent output, also that in the kernel.
    case resetClient(ConnectionID)
    /// Stop reading from the connection until `resumeReading`.
    case pauseReading(ConnectionID)
    /// Pass the unconsumed bytes again, and continue reading.
    case resumeReading(ConnectionID)
    /// Report `clientHasRoom` when little of the connection's output is unsent.
    case awaitRoom(ConnectionID)
    /// Check the next token of a client's login without blocking the event loop, and report
    /// `kerberosChecked`.
    case checkKerberosToken(ConnectionID, [UInt8])

    /// Connect to a peer's election port, and report the outcome for this link.
    case electionDial(LinkID, ServerID, Endpoint)
    case electionSend(LinkID, [UInt8])
    case electionClose(LinkID)

    /// Start or stop accepting learners on the quorum port.
    case quorumListen(Bool)
    /// Start or stop listening for observers that learn from this follower.
    case observersListen(Bool)
    /// Connect to a leader's quorum port, and report the outcome for this link.
    case quorumDial(LinkID, ServerID, Endpoint)
    case quorumSend(LinkID, [UInt8])
    case quorumClose(LinkID)

    /// Read the log on disk, from after the first zxid through the second, without blocking the
    /// event loop.
    ///
    /// Everything up to the second zxid is durable.
    ///
    /// `logRead` must report the first piece, or `logReadFailed` the failure. More than `bytesMax`
    /// bytes of entries are a failure.
    case readLog(LinkID, after: Zxid, through: Zxid, bytesMax: Int64)
    /// Read and report the next piece, after everything sent on that link has left.
    case readMoreLog(LinkID)
    /// Stop reading the log for that link.
    ///
    /// Reports that are already on their way do no harm.
    case stopReadingLog(LinkID)

    /// Keep a proposed configuration next to the committed one.
    case membershipProposed(Membership)
    /// Write the dynamic file of a configuration that is now in force.
    case membershipCommitted(Membership)

    /// Write down where a client comes from, or how its connection has ended.
    ///
    /// Nothing depends on it, so the driver may write it later, or leave it out.
    case recordClient(ClientRecord)

    /// Call `answerLeft` when the output of the connection so far has left the process.
    ///
    /// Only the explanation of slow requests depends on it.
    indirect case answered(ConnectionID, RequestTrace)
    /// Export a request as spans, or drop it.
    ///
    /// Nothing may wait for it.
    indirect case export(RequestTrace)

    case log(LogLevel, String)
    /// End the process with this exit code, because the server cannot continue.
    case fatal(code: Int32, reason: String)
}

/// The severity of a log line.
package enum LogLevel: Int, Comparable, Sendable {
    case debug
    case info
    case warning
    case error
    package static func < (left: LogLevel, right: LogLevel) -> Bool {
        left.rawValue < right.rawValue
    }
}
