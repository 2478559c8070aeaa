import AviaryRecords
import Crypto
import NIOSSL
import SwiftASN1

/// Reads a PKCS #12 file: which certificates belong to its keys, and which are trusted.
///
/// The TLS library reads such files only for a key, and ends the process if no certificate belongs
/// to the key. Two detours avoid that. The library can read the key alone, as a PEM file. And it
/// can read the certificates if they are in a file with another key and its certificate. That file
/// is created here, and its key is never used for anything else.
struct PKCS12Check {
    private let contents: PKCS12Contents
    private let password: String
    /// The name of the file, for the command that converts it.
    private let path: String

    init(_ contents: PKCS12Contents, password: String, path: String = "FILE") {
        self.path = path
        self.contents = contents
        self.password = password
    }

    /// Whether the password is ASCII.
    ///
    /// The library accepts only ASCII passwords for keys.
    private var hasPlainPassword: Bool { password.utf8.allSatisfy { $0 < 0x80 } }

    /// Returns the key that Java would use, with its certificate and the issuers of that.
    ///
    /// Other certificates of the file, such as trusted ones, are not part of the chain.
    func identity(of file: [UInt8], now: Int64) throws -> TLSIdentity {
        let keys: [NIOSSLPrivateKey], all: [NIOSSLCertificate]
        if hasPlainPassword {
            keys = contents.keys.compactMap { try? privateKey($0) }
            guard !keys.isEmpty else { throw unreadable }
            all = try certificates()
        } else {
            // With such a password, the library reads a key only from the whole file.
            guard let bundle = try? NIOSSLPKCS12Bundle(buffer: file, passphrase: password.utf8)
            else { throw unreadable }
            (keys, all) = ([bundle.privateKey], bundle.certificateChain)
        }
        let entries = keys.flatMap { key in
            all.filter { belongs($0, to: key) }.map { TLSIdentity(key: key, chain: [$0]) }
        }
        guard var own = TLSIdentity.choose(entries, now: now) else {
            throw PKCS12Contents.Problem(
                description: "holds a private key and certificates of other keys; 'openssl pkcs12 "
                    + "-export -inkey KEY -in CERT' makes a file of a key and its certificate")
        }
        while let last = own.chain.last {
            let issuers = try PKCS12Check.issuers(of: last, among: all)
                .filter { !own.chain.contains($0) }
            guard let next = issuers.first(where: { $0.isValid(at: now) }) ?? issuers.first else {
                break
            }
            own.chain.append(next)
        }
        return own
    }

    /// The problem with a part that the library cannot decrypt.
    private var unreadable: PKCS12Contents.Problem {
        PKCS12Contents.Problem(
            description: "cannot be decrypted. Check the password. If it is right, the encryption "
                + "is not supported (such as PBEWithHmacSHA512AndAES_256), or the key is not RSA, "
                + "EC or Ed25519. This converts the encryption: 'keytool -importkeystore "
                + "-srckeystore \(path) -destkeystore \(path).jks -deststoretype JKS'")
    }

    /// Returns the certificates that may have issued one; none for a root.
    private static func issuers(
        of certificate: NIOSSLCertificate, among all: [NIOSSLCertificate]
    ) throws -> [NIOSSLCertificate] {
        let issued = try certificate.toDERBytes()
        guard !hasSigned(issued, issued), let own = names(in: issued) else { return [] }
        let signers = try all.filter { hasSigned(try $0.toDERBytes(), issued) }
        guard signers.isEmpty, own.issuer != own.subject else { return signers }
        // Some signatures cannot be verified here, such as RSASSA-PSS. Then the name decides.
        return try all.filter { names(in: try $0.toDERBytes())?.subject == own.issuer }
    }

    /// Returns the two names in a certificate, as DER.
    private static func names(in certificate: [UInt8]) -> (issuer: [UInt8], subject: [UInt8])? {
        var outer = DERReader(certificate[...])
        guard var body = outer.take(0x30)?.reader, var fields = body.take(0x30)?.reader else {
            return nil
        }
        // The fields: an optional version, serial number, signature, issuer, validity, subject.
        _ = fields.take(0xa0)
        guard fields.take(0x02) != nil, fields.take(0x30) != nil, let issuer = fields.take(0x30),
            fields.take(0x30) != nil, let subject = fields.take(0x30)
        else { return nil }
        return (Array(issuer.whole), Array(subject.whole))
    }

    /// Returns the certificates that are trusted according to the file.
    ///
    /// A private key is stored with its certificate chain. The certificate of the key is trusted,
    /// as in Java. The others in the chain are trusted only if the file contains them a second
    /// time.
    func trusted() throws -> [NIOSSLCertificate] {
        guard contents.keys.isEmpty || hasPlainPassword else {
            throw PKCS12Contents.Problem(
                description:
                    "also holds a private key, which cannot be read if the password is not ASCII; "
                    + "put the trusted certificates into a separate file")
        }
        var rest = try certificates().map { try $0.toDERBytes() }
        var owned: [[UInt8]] = []
        for stored in contents.keys {
            guard let key = try? privateKey(stored) else { throw unreadable }
            let own = try rest.firstIndex {
                belongs(try NIOSSLCertificate(bytes: $0, format: .der), to: key)
            }
            guard let own else { continue }
            owned.append(rest[own])
            var chain = [rest.remove(at: own)]
            var next = 0
            while next < chain.count {
                let issued = chain[next]
                next += 1
                for candidate in Set(rest)
                where !chain.contains(candidate) && PKCS12Check.hasSigned(candidate, issued) {
                    if let place = rest.firstIndex(of: candidate) { rest.remove(at: place) }
                    chain.append(candidate)
                }
            }
        }
        return try (owned + rest).map { try NIOSSLCertificate(bytes: $0, format: .der) }
    }

    private static func hasSigned(_ issuer: [UInt8], _ issued: [UInt8]) -> Bool {
        guard let issuer = try? ChainCertificate(NIOSSLCertificate(bytes: issuer, format: .der)),
            let issued = try? ChainCertificate(NIOSSLCertificate(bytes: issued, format: .der))
        else { return false }
        return issuer.hasIssued(issued)
    }

    private func belongs(_ certificate: NIOSSLCertificate, to key: NIOSSLPrivateKey) -> Bool {
        let configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: [.certificate(certificate)], privateKey: .privateKey(key))
        return (try? NIOSSLContext(configuration: configuration)) != nil
    }

    private func privateKey(_ key: PKCS12Contents.Key) throws -> NIOSSLPrivateKey {
        let encrypted: [UInt8]
        switch key {
        case .plain(let bytes): return try NIOSSLPrivateKey(bytes: bytes, format: .der)
        case .encrypted(let bytes): encrypted = bytes
        }
        var text = Array("-----BEGIN ENCRYPTED PRIVATE KEY-----\n".utf8)
        let letters = Base64.encode(encrypted)
        for start in stride(from: 0, to: letters.count, by: 64) {
            text += letters[start..<min(start + 64, letters.count)] + [UInt8(ascii: "\n")]
        }
        text += Array("-----END ENCRYPTED PRIVATE KEY-----\n".utf8)
        return try NIOSSLPrivateKey(bytes: text, format: .pem) { setter in
            setter(password.utf8)
        }
    }

    private func certificates() throws -> [NIOSSLCertificate] {
        let plain = try contents.certificates.map { try NIOSSLCertificate(bytes: $0, format: .der) }
        guard !contents.encryptedSafes.isEmpty else { return plain }
        guard let bundle = try? NIOSSLPKCS12Bundle(buffer: carrier, passphrase: password.utf8)
        else { throw unreadable }
        // The first certificate belongs to the key that was created for this file.
        return plain + bundle.certificateChain.dropFirst()
    }

    // MARK: The file that carries the certificates

    private static let sha256: [UInt8] = [0x60, 0x86, 0x48, 0x01, 0x65, 3, 4, 2, 1]
    private static let certificateType: [UInt8] = [
        0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 9, 22, 1,
    ]
    private static let signatureType: [UInt8] = [0x2a, 0x86, 0x48, 0xce, 0x3d, 4, 3, 2]

    private var carrier: [UInt8] {
        let key = P256.Signing.PrivateKey()
        let bags = der(
            0x30, bag(PKCS12Contents.keyBag, Array(key.derRepresentation)),
            bag(
                PKCS12Contents.certificateBag,
                der(
                    0x30, der(0x06, Self.certificateType),
                    der(0xa0, der(0x04, Self.certificate(of: key.publicKey))))))
        let safes = der(0x30, Array(contents.encryptedSafes.joined()), content(bags))
        let salt: [UInt8] = [1, 2, 3, 4, 5, 6, 7, 8]
        let markKey = PKCS12MAC.key(SHA256.self, PKCS12MAC.letters(password), salt, 1)
        let mark = HMAC<SHA256>.authenticationCode(for: safes, using: markKey)
        let digest = der(
            0x30, der(0x30, der(0x06, Self.sha256), der(0x05)), der(0x04, Array(mark)))
        return der(0x30, der(0x02, [3]), content(safes), der(0x30, digest, der(0x04, salt)))
    }

    private func bag(_ kind: [UInt8], _ value: [UInt8]) -> [UInt8] {
        der(0x30, der(0x06, kind), der(0xa0, value))
    }

    private func content(_ bytes: [UInt8]) -> [UInt8] {
        der(0x30, der(0x06, PKCS12Contents.data), der(0xa0, der(0x04, bytes)))
    }

    /// Returns a certificate without a signature, which is never verified.
    private static func certificate(of key: P256.Signing.PublicKey) -> [UInt8] {
        let kind = der(0x30, der(0x06, signatureType))
        let time = der(0x17, Array("260101000000Z".utf8))
        let body = der(
            0x30, der(0x02, [1]), kind, der(0x30), der(0x30, time, time), der(0x30),
            Array(key.derRepresentation))
        return der(0x30, body, kind, der(0x03, [0, 0x30, 0]))
    }
}

/// Returns a DER element.
private func der(_ tag: UInt8, _ parts: [UInt8]...) -> [UInt8] {
    let body = Array(parts.joined())
    guard body.count >= 0x80 else { return [tag, UInt8(body.count)] + body }
    let length = [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: body.count >> $0) }
        .drop { $0 == 0 }
    return [tag, 0x80 | UInt8(length.count)] + length + body
}
