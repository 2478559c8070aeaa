import Certificates
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import SystemCalls

/// The reason why a server has given no answer.
package struct ProbeFailure: Error, Equatable, CustomStringConvertible {
    /// What the failure shows about the server; the raw values are in `status --json`.
    package enum Kind: String, Sendable {
        /// The host answers, and nothing listens at the port.
        case down
        /// No answer comes in time, or the connection ends without one.
        case silent
        /// The server and this program do not agree on TLS.
        case refused
        /// This machine cannot resolve the name, or has no route to the host.
        case unreachable
        /// Another program, or a server of another ensemble, answers at the port.
        case foreign
    }

    package static let late = ProbeFailure(.silent, "it does not answer in time")
    package static let closed = ProbeFailure(
        .silent, "it closed the connection without a whole answer")
    package static let tooLarge = ProbeFailure(.foreign, "its answer is too large")
    package static let needsTLS = ProbeFailure(.refused, "it accepts only TLS")

    package let kind: Kind
    package let description: String

    package init(_ kind: Kind, _ description: String) {
        (self.kind, self.description) = (kind, description)
    }

    /// A sentence on what to do, for a server that aviary did not start.
    package var advice: String {
        switch kind {
        case .down: "Start it"
        case .silent: "Check its host, the firewall and its log"
        case .refused:
            "Name a file with the right TLS settings for clients: \(ClientSecurity.variable)=FILE"
        case .unreachable: "Check its host, or name an address that this machine can reach"
        case .foreign: "Check the address"
        }
    }

    /// Explains an error of a connection.
    init(_ error: any Error) {
        switch error {
        case let error as ProbeFailure: self = error
        case let error as NIOConnectionError:
            // Many machines have no route to the IPv6 address of a name.
            let all = error.connectionErrors.map { ProbeFailure($0.error) }
            self =
                all.first { $0.kind == .down } ?? all.last
                ?? ProbeFailure(.unreachable, "the host \(error.host) is unknown")
        case let error as IOError:
            switch SystemError(error.errnoCode) {
            case .connectionRefused: self.init(.down, error.inWords)
            case .connectionReset, .brokenPipe, .timedOut: self.init(.silent, error.inWords)
            default: self.init(.unreachable, error.inWords)
            }
        case ChannelError.connectTimeout: self = .late
        case HTTPParserError.invalidEOFState, NIOSSLError.uncleanShutdown: self = .closed
        case HTTPParserError.headerOverflow: self = .tooLarge
        case is HTTPParserError, is NIOHTTPDecoderError:
            self.init(.foreign, "its answer is not HTTP")
        case NIOSSLError.handshakeFailed(.sslError([.eofDuringHandshake])):
            self.init(.silent, "it closed the connection during the TLS handshake")
        default:
            self =
                HandshakeError.reason(of: error).map { ProbeFailure(.refused, $0) }
                ?? ProbeFailure(.silent, error.inWords)
        }
    }
}

extension Result where Failure == ProbeFailure {
    /// The reason why there is no answer; nil if there is one.
    package var failure: ProbeFailure? {
        if case .failure(let failure) = self { failure } else { nil }
    }
}
