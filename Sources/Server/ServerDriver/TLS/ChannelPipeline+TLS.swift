import AviaryRecords
import NIOCore
import NIOSSL

extension ChannelPipeline {
    /// The subject of the certificate that the other side has shown and that was verified.
    var peerSubject: String? {
        let handler = try? syncOperations.handler(type: NIOSSLServerHandler.self)
        return (try? handler?.peerCertificate?.toDERBytes()).flatMap {
            DistinguishedName.subject(of: $0)
        }
    }
}
