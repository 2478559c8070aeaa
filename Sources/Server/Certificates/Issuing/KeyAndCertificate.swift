package import NIOSSL

/// A private key (PKCS #8) and its certificate, both as PEM.
package struct KeyAndCertificate: Equatable, Sendable {
    package let key: String
    package let certificate: String

    package init(key: String, certificate: String) {
        (self.key, self.certificate) = (key, certificate)
    }

    /// Splits the text of `pem`; nil if it lacks a part.
    package init?(pem: String) {
        guard let start = pem.firstRange(of: "-----BEGIN CERTIFICATE-----")?.lowerBound,
            start != pem.startIndex
        else { return nil }
        self.init(key: String(pem[..<start]), certificate: String(pem[start...]))
    }

    /// The text of a key store: the key, then the certificate.
    package var pem: String { key + certificate }

    /// Returns the same key store as PKCS #12.
    func pkcs12(password: String) throws -> [UInt8] {
        try NIOSSLPKCS12Bundle(
            certificateChain: NIOSSLCertificate.fromPEMBytes(Array(certificate.utf8)),
            privateKey: NIOSSLPrivateKey(bytes: Array(key.utf8), format: .pem)
        ).serialize(passphrase: password.utf8)
    }

    /// Returns the settings of a client that shows this certificate to the servers of our own CAs.
    ///
    /// It checks no host name: these CAs sign the servers of one ensemble, and no others.
    package func clientConfiguration(trusting authorities: String) throws -> TLSConfiguration {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv12
        configuration.certificateVerification = .noHostnameVerification
        configuration.trustRoots = .certificates(
            try NIOSSLCertificate.fromPEMBytes(Array(authorities.utf8)))
        configuration.certificateChain = [
            .certificate(try NIOSSLCertificate(bytes: Array(certificate.utf8), format: .pem))
        ]
        configuration.privateKey = .privateKey(
            try NIOSSLPrivateKey(bytes: Array(key.utf8), format: .pem))
        return configuration
    }
}
