package import NIOSSL

extension ZooKeeperClient {
    /// The TLS settings of a client.
    ///
    /// All certificates and keys are in the PEM format.
    public struct TLS: Sendable {
        /// A place of certificates or of a key.
        @nonexhaustive
        public enum PEM: Hashable, Sendable {
            /// The path of a file.
            ///
            /// The client reads the file again for each connection.
            case file(String)
            /// The text itself.
            case text(String)
        }

        /// The certificates of the authorities that servers' certificates come from, or of the servers
        /// themselves; nil for those that the system trusts.
        public var trusted: PEM?
        /// The client's own certificate, and the certificates between it and the trusted one.
        ///
        /// Nil if the server asks for none.
        public var certificate: PEM?
        /// The key of the client's own certificate; nil if it is in the same place.
        public var privateKey: PEM?
        /// The passphrase of the key.
        public var passphrase: String?
        /// Whether the certificate of a server must contain the host name or address that the
        /// client connects to.
        public var verifiesHost: Bool
        /// Other settings, in place of those above.
        private let configuration: TLSConfiguration?
        /// The check of servers' certificates that belongs to these other settings.
        private let trust: ServerTrust?
        /// The host names of servers that are dialed by IP address, for their certificates.
        private var serverNames: [String: String] = [:]
        /// Returns the settings for the next connection, in place of all others; nil is no TLS.
        private var source: (@Sendable () throws -> TLS?)?

        /// Creates TLS settings; the defaults suit servers with a certificate that the system
        /// trusts.
        public init(
            trusting trusted: PEM? = nil, certificate: PEM? = nil, privateKey: PEM? = nil,
            passphrase: String? = nil, verifiesHost: Bool = true
        ) {
            self.trusted = trusted
            self.certificate = certificate
            self.privateKey = privateKey
            self.passphrase = passphrase
            self.verifiesHost = verifiesHost
            self.configuration = nil
            self.trust = nil
        }

        /// Creates settings from a configuration of the TLS library.
        ///
        /// `trust` checks servers' certificates in place of the library.
        package init(
            _ configuration: TLSConfiguration, trust: ServerTrust? = nil,
            serverNames: [String: String] = [:]
        ) {
            self.serverNames = serverNames
            self.trusted = nil
            self.verifiesHost = configuration.certificateVerification == .fullVerification
            self.configuration = configuration
            self.trust = trust
        }

        /// Creates settings that can change between connections, while the session stays.
        package init(source: @escaping @Sendable () throws -> TLS?) {
            self.init()
            self.source = source
        }

        /// Reads what the next connection needs; nil if it has no TLS.
        func next() throws(ZooKeeperError) -> SecureDialing.Contents? {
            guard let source else { return try contents() }
            let settings: TLS?
            do { settings = try source() } catch { throw ZooKeeperError(.badArguments, "\(error)") }
            return try settings?.contents()
        }

        /// Reads the certificates and the key.
        func contents() throws(ZooKeeperError) -> SecureDialing.Contents {
            var settings = configuration ?? .makeClientConfiguration()
            if configuration == nil {
                settings.minimumTLSVersion = .tlsv12
                if !verifiesHost { settings.certificateVerification = .noHostnameVerification }
            }
            settings.acceptFurtherKeys()
            var trust = trust
            if let trusted {
                let certificates = try trusted.certificates()
                settings.trustRoots = .certificates(certificates)
                if let servers = TrustedServers(certificates) {
                    trust = { servers.refusal(of: $0) }
                }
            }
            if let certificate {
                settings.certificateChain = try certificate.certificates().map { .certificate($0) }
                let key = try (privateKey ?? certificate).privateKey(passphrase)
                settings.privateKey = .privateKey(key)
            }
            do {
                return SecureDialing.Contents(
                    context: try NIOSSLContext(configuration: settings), trust: trust,
                    serverNames: serverNames)
            } catch {
                throw ZooKeeperError(
                    .badArguments,
                    "the TLS settings cannot be used; does the key belong to the certificate? "
                        + "(\(error))")
            }
        }
    }
}

extension TLSConfiguration {
    /// Accepts the library's default kinds of keys from a server, and P-521 and Ed25519.
    ///
    /// Servers have the same lists, in the module `Certificates`.
    fileprivate mutating func acceptFurtherKeys() {
        verifySignatureAlgorithms = [
            .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ecdsaSecp384R1Sha384,
            .rsaPssRsaeSha384, .rsaPkcs1Sha384, .ecdsaSecp521R1Sha512, .rsaPssRsaeSha512,
            .rsaPkcs1Sha512, .ed25519, .rsaPkcs1Sha1,
        ]
        // TLS 1.2 accepts a key only if its curve is in this list, too.
        curves = [.x25519_MLKEM768, .x25519, .secp256r1, .secp384r1, .secp521r1]
    }
}

extension ZooKeeperClient.TLS.PEM {
    private func bytes() throws(ZooKeeperError) -> [UInt8] {
        switch self {
        case .text(let text): return Array(text.utf8)
        case .file(let path):
            do throws(FileContents.Problem) {
                return try FileContents.read(path)
            } catch {
                throw ZooKeeperError(.badArguments, "\(path) cannot be read: \(error.reason)")
            }
        }
    }

    private var name: String {
        switch self {
        case .text: "the PEM text"
        case .file(let path): path
        }
    }

    fileprivate func certificates() throws(ZooKeeperError) -> [NIOSSLCertificate] {
        let bytes = try bytes()
        let certificates = (try? NIOSSLCertificate.fromPEMBytes(bytes)) ?? []
        guard !certificates.isEmpty else {
            throw ZooKeeperError(.badArguments, "\(name) holds no certificate in the PEM format")
        }
        return certificates
    }

    fileprivate func privateKey(_ passphrase: String?) throws(ZooKeeperError) -> NIOSSLPrivateKey {
        let bytes = try bytes()
        do {
            return try NIOSSLPrivateKey(bytes: bytes, format: .pem) { setter in
                setter((passphrase ?? "").utf8)
            }
        } catch {
            throw ZooKeeperError(
                .badArguments,
                "\(name) holds no private key in the PEM format, or the passphrase is wrong")
        }
    }
}
