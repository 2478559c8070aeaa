import Configuration
import NIOSSL
import Storage

/// The reason why TLS cannot be used, with the remedy.
package struct TLSProblem: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// Reads keys and certificates from PEM, PKCS #12 and JKS files.
enum TLSFiles {
    private static let sizeMax = 16 << 20

    /// Returns the server's own key and its certificate chain.
    static func identity(
        _ store: TLSSettings.Store, _ key: String, in fileSystem: any FileSystem
    ) throws(TLSProblem) -> TLSIdentity {
        let (path, bytes, password) = try read(store, key, in: fileSystem)
        do {
            if JavaKeyStore.isOne(bytes) {
                return try identity(JavaKeyStore(bytes, password: password))
            }
            if isPKCS12(bytes, store) {
                let contents = try PKCS12Contents(bytes)
                try contents.check()
                try contents.checkMark(password)
                return try PKCS12Check(contents, password: password, path: path)
                    .identity(of: bytes, now: TLSIdentity.now)
            }
            guard password.utf8.allSatisfy({ $0 < 0x80 }) else {
                throw TLSProblem("the password of a PEM file can only be ASCII")
            }
            let text = pem(bytes)
            let keyText = try keyBeside(path, text, in: fileSystem) ?? text
            let own = try NIOSSLPrivateKey(bytes: keyText, format: .pem) { setter in
                setter(password.utf8)
            }
            return TLSIdentity(key: own, chain: try NIOSSLCertificate.fromPEMBytes(text))
        } catch {
            throw TLSProblem("\(key)=\(path): \(error)")
        }
    }

    /// Returns `NAME.key` for a file `NAME.crt` without a key, as in a TLS secret of Kubernetes.
    private static func keyBeside(
        _ path: String, _ text: [UInt8], in fileSystem: any FileSystem
    ) throws(StorageError) -> [UInt8]? {
        let lines = text.split(separator: UInt8(ascii: "\n"))
        let hasKey = lines.contains {
            String(decoding: $0, as: UTF8.self).split(separator: " ").contains("PRIVATE")
        }
        guard path.hasSuffix(".crt"), !hasKey else { return nil }
        return try AtomicFile.read(path.dropLast(3) + "key", in: fileSystem).map(pem)
    }

    private static func identity(_ store: JavaKeyStore) throws -> TLSIdentity {
        let entries = store.entries.compactMap { entry in
            try? TLSIdentity(
                key: NIOSSLPrivateKey(bytes: entry.key, format: .der),
                chain: entry.chain.map { try NIOSSLCertificate(bytes: $0, format: .der) })
        }
        guard let own = TLSIdentity.choose(entries, now: TLSIdentity.now) else {
            throw TLSProblem("holds no private key of a supported kind: RSA, EC or Ed25519")
        }
        return own
    }

    /// Returns the certificates of the trust store.
    static func trust(
        _ store: TLSSettings.Store, _ key: String, in fileSystem: any FileSystem
    ) throws(TLSProblem) -> [NIOSSLCertificate] {
        let (path, bytes, password) = try read(store, key, in: fileSystem)
        do {
            if !JavaKeyStore.isOne(bytes), !isPKCS12(bytes, store) {
                let certificates = try NIOSSLCertificate.fromPEMBytes(pem(bytes))
                guard !certificates.isEmpty else { throw TLSProblem("holds no certificate") }
                return certificates
            }
            let certificates =
                if JavaKeyStore.isOne(bytes) {
                    try JavaKeyStore(bytes, password: password).trusted.map {
                        try NIOSSLCertificate(bytes: $0, format: .der)
                    }
                } else {
                    try trusted(PKCS12Contents(bytes), password, path)
                }
            guard !certificates.isEmpty else {
                throw TLSProblem(
                    "holds no trusted certificate; 'keytool -importcert -keystore \(path) -alias "
                        + "ca -file CERT' adds one")
            }
            return certificates
        } catch {
            throw TLSProblem("\(key)=\(path): \(error)")
        }
    }

    private static func trusted(
        _ contents: PKCS12Contents, _ password: String, _ path: String
    ) throws -> [NIOSSLCertificate] {
        try contents.checkMark(password)
        return try PKCS12Check(contents, password: password, path: path).trusted()
    }

    /// Returns the text of a PEM file without the marks of editors.
    ///
    /// BoringSSL passes over a certificate that does not begin its line.
    private static func pem(_ bytes: [UInt8]) -> [UInt8] { Array(FileText.decode(bytes).utf8) }

    /// Whether a file is PKCS #12.
    ///
    /// A PEM file is text, and DER begins with the tag of a sequence.
    private static func isPKCS12(_ bytes: [UInt8], _ store: TLSSettings.Store) -> Bool {
        bytes.first == 0x30 && store.type?.uppercased() != "PEM"
    }

    private static func read(
        _ store: TLSSettings.Store, _ key: String, in fileSystem: any FileSystem
    ) throws(TLSProblem) -> (path: String, bytes: [UInt8], password: String) {
        guard let path = store.location else {
            throw TLSProblem("\(key) is missing: TLS needs a PEM, PKCS12 or JKS file")
        }
        var password = store.password
        do throws(StorageError) {
            if let place = store.passwordPath {
                let text = try NamedFile.read(place, in: fileSystem) ?? []
                password = FileText.decode(text)
                while password.last?.isNewline ?? false { password.removeLast() }
            }
            guard let bytes = try NamedFile.read(path, in: fileSystem, sizeMax: sizeMax)
            else { throw StorageError(.notFound, "does not exist", path: path) }
            return (path, bytes, password)
        } catch {
            throw TLSProblem("\(key)=\(path): \(error.message)")
        }
    }
}
