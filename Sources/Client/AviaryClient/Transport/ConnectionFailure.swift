import NIOCore
import NIOPosix
import NIOSSL

/// The reasons why connections fail, in words for users.
enum ConnectionFailure {
    static let closed = "the server closed the connection"

    static func text(_ error: any Error) -> String {
        switch error {
        case let error as NIOConnectionError:
            guard let last = error.connectionErrors.last else {
                return "the host \(error.host) is unknown"
            }
            return text(last.error)
        case let error as IOError: return systemText(error.errnoCode)
        case ChannelError.connectTimeout: return "the server does not answer"
        case let error as NIOSSLExtraError where error == .failedToValidateHostname:
            return "the server's certificate is for another host"
        default: return ofTLS("\(error)")
        }
    }

    private static func ofTLS(_ text: String) -> String {
        let known = [
            "CERTIFICATE_VERIFY_FAILED": "the server's certificate is not trusted",
            "WRONG_VERSION_NUMBER": "the server does not use TLS at this port",
            "EOF during handshake": "the server does not use TLS at this port",
            "CERTIFICATE_REQUIRED": "the server demands a certificate from the client",
            "UNKNOWN_CA": "the server does not trust the client's certificate",
        ]
        return known.first { text.contains($0.key) }?.value ?? text
    }
}
