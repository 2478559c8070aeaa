/// Limits for what clients may ask for at once.
///
/// Beyond a limit the server makes clients wait or disconnects them.
///
/// Times are in milliseconds.
package struct LimitConfiguration: Equatable, Sendable {
    package var handshakeTokensMax: Int64 = 0
    package var handshakeFillTime: Int64 = 1
    package var handshakeTokensAdded: Int64 = 1
    package var weighsHandshakes = false
    package var globalSessionWeight: Int64 = 3
    package var renewedSessionWeight: Int64 = 2
    package var localSessionWeight: Int64 = 1
    package var requestsMax: Int64 = 0
    package var throttledAfter: Int64 = 0
    package var largeRequestSize: Int64 = -1
    package var largeRequestsMax: Int64 = 100 << 20
    package var sessionlessTimeout: Int64 = 10_000

    /// Creates the default settings, which limit very little.
    package init() {}
}

extension ConfigurationKey {
    /// Apache ZooKeeper reads other names than those in its documentation; both are accepted.
    private static let aliases = [
        "connectionMaxTokens": "connection_throttle_tokens",
        "connectionTokenFillTime": "connection_throttle_fill_time",
        "connectionTokenFillCount": "connection_throttle_fill_count",
        "requestThrottleLimit": "request_throttle_max_requests",
        "throttledOpWaitTime": "throttled_op_wait_time",
    ]

    static let ofLimits = limits + limits.compactMap { aliases[$0.name].map($0.alias) }

    private static let limits: [ConfigurationKey] = [
        .limit("connectionMaxTokens", \.limits.handshakeTokensMax)
            .means("The size of the token bucket for handshakes. 0 is no limit."),
        .limit("connectionTokenFillTime", \.limits.handshakeFillTime)
            .means("The milliseconds between two refills of the token bucket."),
        .limit("connectionTokenFillCount", \.limits.handshakeTokensAdded)
            .means("The tokens that each refill adds."),
        .flag("connection_throttle_weight_enabled", \.limits.weighsHandshakes, .java, .live)
            .means("Whether a handshake takes tokens by its weight, and not always one."),
        .limit("connection_throttle_global_session_weight", \.limits.globalSessionWeight)
            .means("The tokens for a new session."),
        .limit("connection_throttle_renew_session_weight", \.limits.renewedSessionWeight)
            .means("The tokens for a session that reconnects."),
        .limit("connection_throttle_local_session_weight", \.limits.localSessionWeight)
            .means("The tokens for a new local session."),
        .limit("requestThrottleLimit", \.limits.requestsMax)
            .means("The most unanswered requests of a server. Further ones wait. 0 is no limit."),
        .limit("throttledOpWaitTime", \.limits.throttledAfter)
            .means("The milliseconds after which a waiting request is refused. 0 is never."),
        .number("largeRequestThreshold", \.limits.largeRequestSize, .fromMinusOne, .java, .live)
            .means("The bytes above which a request counts as large. With -1, none does."),
        .limit("largeRequestMaxBytes", \.limits.largeRequestsMax)
            .means("The most bytes of large requests in progress. The next one is disconnected."),
        .number("nio.sessionlessCnxnTimeout", \.limits.sessionlessTimeout, .fromOne, .java)
            .means("The milliseconds for which a connection without a session may be silent."),
    ]

    private static func limit(_ name: String, _ field: Field<Int64>) -> ConfigurationKey {
        .number(name, field, .fromZero, .java, .live)
    }
}
