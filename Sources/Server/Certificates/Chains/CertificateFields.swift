import SwiftASN1

/// Rewrites a certificate that Java accepts, so that swift-certificates reads it too.
struct CertificateFields {
    /// The `SubjectPublicKeyInfo`.
    let key: ASN1Node
    let hasRSAKey: Bool
    private let whole: ASN1Node
    /// The index of the serial number; algorithm, issuer, validity, subject and key follow it.
    private let serial: Int

    init(_ whole: ASN1Node) throws {
        self.whole = whole
        // Version 1 has no field for the version.
        self.serial = try whole.child(0).child(0).identifier == .integer ? 0 : 1
        self.key = try whole.child(0).child(serial + 5)
        self.hasRSAKey = try RSASignatures.includes(key.child(0))
    }

    /// Returns the certificate with stand-ins for the serial number, which may be negative, and for
    /// all that is about RSA.
    func forStrictParser() throws -> [UInt8] {
        var coder = DER.Serializer()
        try coder.appendConstructedNode(identifier: .sequence) { coder in
            try coder.appendConstructedNode(identifier: .sequence) { coder in
                for (index, field) in try whole.child(0).children().enumerated() {
                    switch index - serial {
                    case 0: try coder.serialize(1)
                    case 1: try Self.append(algorithm: field, to: &coder)
                    case 5 where hasRSAKey: try Self.appendUnusedKey(to: &coder)
                    case 6...: Self.append(withoutFalse: field, to: &coder)
                    default: coder.serialize(field)
                    }
                }
            }
            try Self.append(algorithm: whole.child(1), to: &coder)
            try coder.serialize(whole.child(2))
        }
        return coder.serializedBytes
    }

    private static func append(algorithm: ASN1Node, to coder: inout DER.Serializer) throws {
        guard RSASignatures.includes(algorithm) else { return coder.serialize(algorithm) }
        let sha256WithRSA: ASN1ObjectIdentifier = [1, 2, 840, 113_549, 1, 1, 11]
        try coder.appendConstructedNode(identifier: .sequence) { coder in
            try coder.serialize(sha256WithRSA)
            try coder.serialize(ASN1Null())
        }
    }

    private static func appendUnusedKey(to coder: inout DER.Serializer) throws {
        let ed25519: ASN1ObjectIdentifier = [1, 3, 101, 112]
        try coder.appendConstructedNode(identifier: .sequence) { coder in
            try coder.appendConstructedNode(identifier: .sequence) { try $0.serialize(ed25519) }
            try coder.serialize(ASN1BitString(bytes: ArraySlice(repeating: 9, count: 32)))
        }
    }

    /// Some CAs write "critical: false" into an extension, which DER forbids.
    private static func append(withoutFalse node: ASN1Node, to coder: inout DER.Serializer) {
        if let children = try? node.children() {
            coder.appendConstructedNode(identifier: node.identifier) { coder in
                for child in children { append(withoutFalse: child, to: &coder) }
            }
        } else if (try? Bool(derEncoded: node)) != false {
            coder.serialize(node)
        }
    }
}
