/// The client's side of a login with SASL DIGEST-MD5 (RFC 2831).
///
/// The client answers the server's challenge, and then checks that the server knows the password
/// too.
package struct DigestMD5Answer: Sendable {
    /// The answer to the challenge.
    package let token: [UInt8]
    private let proof: DigestMD5Proof

    /// Answers the challenge of a server.
    ///
    /// `uri` and `realm` are the names of the service; the server can name another realm. `cnonce`
    /// must be letters and digits that cannot be predicted. Returns nil if the server wants another
    /// kind of login.
    package init?(
        to challenge: [UInt8], user: String, password: String, realm: String, uri: String,
        cnonce: [UInt8]
    ) {
        guard let said = DigestMD5Directives(challenge), let nonce = said["nonce"],
            said["algorithm"] ?? [] == Array("md5-sess".utf8), let isUTF8 = said.isUTF8,
            Self.offersPlainText(said["qop"])
        else { return nil }
        let realm = said.text("realm", isUTF8: isUTF8) ?? realm
        let name = Array(user.utf8)
        let proof = DigestMD5Proof(
            user: user, realm: realm, password: password, isUTF8: isUTF8, nonce: nonce,
            cnonce: cnonce, uri: Array(uri.utf8), authorization: name)
        func quoted(_ key: String, _ value: [UInt8]) -> [UInt8] {
            let marks = [UInt8(ascii: "\""), UInt8(ascii: "\\")]
            let escaped = value.flatMap { marks.contains($0) ? [UInt8(ascii: "\\"), $0] : [$0] }
            return Array("\(key)=\"".utf8) + escaped + Array("\",".utf8)
        }
        var token = isUTF8 ? Array("charset=utf-8,".utf8) : []
        token += quoted("username", name) + quoted("realm", Array(realm.utf8))
        token += quoted("nonce", nonce) + "nc=00000001,".utf8
        token += quoted("cnonce", cnonce) + quoted("digest-uri", Array(uri.utf8))
        token += "maxbuf=65536,response=".utf8 + proof.ofClient
        token += ",qop=auth,".utf8 + quoted("authzid", name).dropLast()
        self.proof = proof
        self.token = token
    }

    /// Whether the server's last token proves that it knows the password.
    package func isProved(by token: [UInt8]) -> Bool {
        DigestMD5Proof.areEqual(Array("rspauth=".utf8) + proof.ofServer, token)
    }

    /// Whether the server offers a login without a security layer.
    ///
    /// A missing list means only that.
    private static func offersPlainText(_ list: [UInt8]?) -> Bool {
        guard let list else { return true }
        return list.split { $0 == UInt8(ascii: ",") || $0 == 0x20 }
            .contains { $0.elementsEqual("auth".utf8) }
    }
}
