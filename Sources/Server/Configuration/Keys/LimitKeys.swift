/// Limits for what clients may ask for at once.
///
/// Beyond a limit the server makes clients wait or disconnects them.
///
/// Times are in milliseconds.
package struct LimitConfiguration: Equatable, Sendable {
    /// The most tokens for handshakes, which is the number of handshakes possible at once; 0 is no
    /// limit (`connectionMaxTokens`).
    package var handshakeTokensMax: Int64 = 0
    /// The time after which `handshakeTokensAdded` tokens are added (`connectionTokenFillTime`).
    package var handshakeFillTime: Int64 = 1
    /// The number of tokens added after each `handshakeFillTime` (`connectionTokenFillCount`).
    package var handshakeTokensAdded: Int64 = 1
    /// Whether handshakes take different numbers of tokens, by the three weights below
    /// (`connection_throttle_weight_enabled`).
    package var weighsHandshakes = false
    /// The tokens for a new global session (`connection_throttle_global_session_weight`).
    package var globalSessionWeight: Int64 = 3
    /// The tokens for an existing session that is taken over
    /// (`connection_throttle_renew_session_weight`).
    package var renewedSessionWeight: Int64 = 2
    /// The tokens for a new local session (`connection_throttle_local_session_weight`).
    package var localSessionWeight: Int64 = 1
    /// The most unanswered requests of all clients.
    ///
    /// Beyond it no further request is read; 0 is no limit (`requestThrottleLimit`).
    package var requestsMax: Int64 = 0
    /// The time after which a request that had to wait is refused; 0 is never
    /// (`throttledOpWaitTime`).
    package var throttledAfter: Int64 = 0
    /// The bytes above which a request counts as large; below 0 no request does
    /// (`largeRequestThreshold`).
    package var largeRequestSize: Int64 = -1
    /// The most bytes of large requests in progress.
    ///
    /// Beyond it the connection of the next one is closed (`largeRequestMaxBytes`).
    package var largeRequestsMax: Int64 = 100 << 20
    /// The time after which a silent connection without a session is closed
    /// (`nio.sessionlessCnxnTimeout`).
    package var sessionlessTimeout: Int64 = 10_000

    /// Creates the default settings, which limit very little.
    package init() {}
}

extension ConfigurationKey {
    /// Apache ZooKeeper reads other names than those in its documentation; both are accepted.
    static let ofLimits: [ConfigurationKey] = [
        .limit("connection_throttle_tokens", \.handshakeTokensMax),
        .limit("connectionMaxTokens", \.handshakeTokensMax),
        .limit("connection_throttle_fill_time", \.handshakeFillTime),
        .limit("connectionTokenFillTime", \.handshakeFillTime),
        .limit("connection_throttle_fill_count", \.handshakeTokensAdded),
        .limit("connectionTokenFillCount", \.handshakeTokensAdded),
        .limit("connection_throttle_global_session_weight", \.globalSessionWeight),
        .limit("connection_throttle_renew_session_weight", \.renewedSessionWeight),
        .limit("connection_throttle_local_session_weight", \.localSessionWeight),
        .limit("request_throttle_max_requests", \.requestsMax),
        .limit("requestThrottleLimit", \.requestsMax),
        .limit("throttled_op_wait_time", \.throttledAfter),
        .limit("throttledOpWaitTime", \.throttledAfter),
        .limit("largeRequestThreshold", \.largeRequestSize, .fromMinusOne),
        .limit("largeRequestMaxBytes", \.largeRequestsMax),
        .limit("nio.sessionlessCnxnTimeout", \.sessionlessTimeout, .fromOne),
        ConfigurationKey("connection_throttle_weight_enabled") {
            $0.configuration.limits.weighsHandshakes = $1.value.trimmed.lowercased() == "true"
        },
    ]

    private static func limit(
        _ name: String, _ field: any WritableKeyPath<LimitConfiguration, Int64> & Sendable,
        _ range: ClosedRange<Int64> = .fromZero
    ) -> ConfigurationKey {
        .javaNumber(name, range) { $0.limits[keyPath: field] = $1 }
    }
}
