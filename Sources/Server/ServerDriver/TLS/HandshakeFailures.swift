/// Limits the log lines about failed handshakes.
///
/// A peer dials again and again, and unknown clients can do so too. Each reason is logged once an
/// hour for each of them, with at most 100 lines in total.
struct HandshakeFailures {
    private static let forgottenAfter: Int64 = 3_600_000
    private static let countMax = 100

    private var said: [String: Set<String>] = [:]
    private var count = 0
    private var since: Int64 = 0

    /// Records a failed handshake.
    ///
    /// Returns the line to log, or nil if it was logged before.
    mutating func failed(_ peer: String, _ reason: String, now: Int64) -> String? {
        if now - since >= HandshakeFailures.forgottenAfter {
            said = [:]
            count = 0
            since = now
        }
        guard count <= HandshakeFailures.countMax,
            said[peer, default: []].insert(reason).inserted
        else { return nil }
        count += 1
        guard count <= HandshakeFailures.countMax else {
            return "many handshakes fail; further failures are not logged for an hour"
        }
        return "TLS with \(peer) failed: \(reason)"
    }

    /// Records that both sides have accepted a handshake.
    ///
    /// Returns the line to log if one has failed before.
    mutating func agreed(_ peer: String) -> String? {
        said.removeValue(forKey: peer).map { _ in "TLS with \(peer) works now" }
    }
}
