import AviaryRecords
import NIOCore
import NIOSSL

extension ChannelPipeline {
    /// Closes the connection at once and discards unsent output, without the closing message of
    /// TLS.
    func closeAtOnce() {
        let secure = try? syncOperations.context(handlerType: NIOSSLServerHandler.self)
        if let secure { secure.close(promise: nil) } else { close(promise: nil) }
    }

    /// The subject of the certificate that the other side has shown and that was verified.
    var peerSubject: String? {
        let handler = try? syncOperations.handler(type: NIOSSLServerHandler.self)
        return (try? handler?.peerCertificate?.toDERBytes()).flatMap {
            DistinguishedName.subject(of: $0)
        }
    }
}
