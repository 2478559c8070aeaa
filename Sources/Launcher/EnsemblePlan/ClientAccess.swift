/// What a new client meets at the address of one server.
package enum ClientAccess: Equatable, Sendable {
    /// It gets a session, and an answer to a request.
    case works
    /// The server wants a login or a certificate that the launcher does not have.
    case unknown(String)
    /// No connection comes about.
    case unreached(String)
    /// The server accepts the connection, and serves no session on it.
    case dropped(String)

    /// Why a client cannot work there; nil if it can, or if that is unknown.
    package var fault: String? {
        switch self {
        case .unreached(let reason), .dropped(let reason): reason
        case .works, .unknown: nil
        }
    }
}
