import Configuration

/// Limits the rate of handshakes with a token bucket.
///
/// A client that finds the bucket empty is disconnected. It tries another server, or this one
/// later. So many clients that connect at once, as after a failure, do not slow down the existing
/// sessions.
struct HandshakeThrottle {
    private let limits: LimitConfiguration
    private var tokens: Int64
    private var filledAt: Int64

    /// The kind of a handshake.
    enum Kind {
        case globalSession
        case localSession
        case renewal
    }

    init(_ limits: LimitConfiguration, now: Int64) {
        self.limits = limits
        self.tokens = limits.handshakeTokensMax
        self.filledAt = now
    }

    /// Whether a handshake may continue.
    ///
    /// If so, its tokens have been taken.
    mutating func admits(_ kind: Kind, now: Int64) -> Bool {
        guard limits.handshakeTokensMax > 0 else { return true }
        let elapsed = max(0, now - filledAt)
        if elapsed > limits.handshakeFillTime {
            // With sensible settings both numbers fit in 31 bits. A pause of years must not cause
            // an overflow.
            let (added, overflow) = elapsed.multipliedReportingOverflow(
                by: limits.handshakeTokensAdded)
            let refill = overflow ? Int64.max / 2 : added / max(1, limits.handshakeFillTime)
            tokens = min(limits.handshakeTokensMax, tokens + min(refill, Int64.max / 2))
            filledAt = now
        }
        let cost = cost(of: kind)
        guard tokens >= cost else { return false }
        tokens -= cost
        return true
    }

    private func cost(of kind: Kind) -> Int64 {
        guard limits.weighsHandshakes else { return 1 }
        return switch kind {
        case .globalSession: limits.globalSessionWeight
        case .localSession: limits.localSessionWeight
        case .renewal: limits.renewedSessionWeight
        }
    }
}
