import Certificates
import Configuration
import NIOCore
import NIOSSL

extension ChannelPipeline {
    /// The certificate that the other side has shown and that was verified.
    var clientCertificate: ClientCertificate? {
        let handler = try? syncOperations.handler(type: NIOSSLServerHandler.self)
        return handler?.peerCertificate.flatMap { ClientCertificate($0) }
    }
}
