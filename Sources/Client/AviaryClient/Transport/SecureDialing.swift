import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
package import NIOSSL

/// Decides whether the certificates that a server shows are trusted.
///
/// It returns the reason in words for users if they are not.
package typealias ServerTrust = @Sendable ([NIOSSLCertificate]) async -> String?

/// Makes the TLS handlers of a client's connections.
///
/// It reads the certificates again for each connection, so that a client that runs for months uses
/// renewed ones.
final class SecureDialing: Sendable {
    /// What all connections need until the files change.
    struct Contents: Sendable {
        var context: NIOSSLContext
        /// The check of certificates; nil if that of the TLS library counts.
        var trust: ServerTrust?
        /// The host names of servers that are dialed by IP address.
        var serverNames: [String: String] = [:]
    }

    /// The reason why the certificate of one connection was refused.
    typealias Refusal = NIOLockedValueBox<String?>

    private let tls: ZooKeeperClient.TLS
    private let latest: NIOLockedValueBox<Contents?>

    init(_ tls: ZooKeeperClient.TLS) throws(ZooKeeperError) {
        self.tls = tls
        self.latest = NIOLockedValueBox(try tls.next())
    }

    /// Returns what the next connection needs.
    ///
    /// If the files cannot be read now, for example because they are half written, the previous
    /// contents count.
    func contents(on loop: any EventLoop) -> EventLoopFuture<Contents?> {
        NIOThreadPool.singleton.runIfActive(eventLoop: loop) { [self] in
            if case .success(let new) = Result(catching: { try tls.next() }) {
                latest.withLockedValue { $0 = new }
            }
            return latest.withLockedValue { $0 }
        }
    }

    /// Returns the handler for a connection to `host`.
    static func handler(
        _ contents: Contents, _ host: String, _ refusal: Refusal
    ) throws -> NIOSSLClientHandler {
        // The library compares an address with the addresses in the certificate by itself. TLS
        // cannot request an address as a server name.
        let isAddress = (try? SocketAddress(ipAddress: host, port: 0)) != nil
        let name = isAddress ? contents.serverNames[host] : host
        guard let trust = contents.trust else {
            return try NIOSSLClientHandler(context: contents.context, serverHostname: name)
        }
        // The library still compares the host with the certificate.
        return try NIOSSLClientHandler(
            context: contents.context, serverHostname: name,
            customVerificationCallback: { shown, answer in
                answer.completeWithTask {
                    guard let reason = await trust(shown) else { return .certificateVerified }
                    refusal.withLockedValue { $0 = reason }
                    return .failed
                }
            })
    }
}
