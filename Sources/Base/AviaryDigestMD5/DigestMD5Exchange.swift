package import AviaryJute

/// The server's side of a login with SASL DIGEST-MD5 (RFC 2831).
///
/// The client asks, the server sends a nonce, the client proves that it knows the password, and the
/// server proves the same.
///
/// There is no security layer after the login. Every error has the same result: the client is not
/// told the reason, and nothing that it said is trusted.
package struct DigestMD5Exchange: Sendable {
    /// The result of a step, and the reply to the client.
    package struct Success: Equatable {
        /// The user; nil until the client has proved its identity.
        package var user: ByteString?
        package var token: [UInt8]
    }

    /// The login has failed.
    package struct Failure: Error, Equatable {
        package init() {}
    }

    private enum State: Equatable, Sendable {
        case waiting
        case challenged(nonce: [UInt8])
        /// The exchange is complete.
        ///
        /// Another one on the same connection is refused.
        case over
    }

    /// The limit of Java's implementation.
    private static let tokenSizeMax = 4096

    private let realm: String
    /// The URI in lower case.
    private let uri: String
    private var state = State.waiting

    /// Creates an exchange.
    ///
    /// The default names are the ones that every ZooKeeper client expects of a server.
    package init(realm: String = "zk-sasl-md5", uri: String = "zookeeper/zk-sasl-md5") {
        self.realm = realm
        self.uri = uri
    }

    /// Handles a token from the client.
    ///
    /// `nonce`: returns a text that was never used before. It is called only when a nonce is
    /// needed.
    package mutating func received(
        _ token: [UInt8], logins: [String: String], nonce: () -> [UInt8]
    ) throws(Failure) -> Success {
        guard token.count <= DigestMD5Exchange.tokenSizeMax else {
            state = .over
            throw Failure()
        }
        switch state {
        case .waiting:
            // The first token does not matter: the client always gets a challenge.
            let nonce = nonce()
            state = .challenged(nonce: nonce)
            let head = "realm=\"\(realm)\",nonce=\""
            let tail = "\",charset=utf-8,algorithm=md5-sess"
            return Success(user: nil, token: Array(head.utf8) + nonce + Array(tail.utf8))
        case .challenged(let nonce):
            state = .over
            return try check(token, nonce: nonce, logins)
        case .over: throw Failure()
        }
    }

    private func check(
        _ token: [UInt8], nonce: [UInt8], _ logins: [String: String]
    ) throws(Failure) -> Success {
        let nonceCount = DigestMD5Proof.nonceCount
        guard let said = DigestMD5Directives(token),
            said["nonce"] == nonce, said["nc"] ?? nonceCount == nonceCount,
            said["qop"] ?? Array("auth".utf8) == Array("auth".utf8),
            let isUTF8 = said.isUTF8, let user = said.text("username", isUTF8: isUTF8),
            said.text("realm", isUTF8: isUTF8) == realm, let cnonce = said["cnonce"],
            let uri = said["digest-uri"],
            String(decoding: uri, as: UTF8.self).lowercased() == self.uri,
            let response = said["response"], let password = logins[user]
        else { throw Failure() }
        let proof = DigestMD5Proof(
            user: user, realm: realm, password: password, isUTF8: isUTF8, nonce: nonce,
            cnonce: cnonce, uri: uri, authorization: said["authzid"])
        guard DigestMD5Proof.areEqual(proof.ofClient, response) else { throw Failure() }
        return Success(user: ByteString(user), token: Array("rspauth=".utf8) + proof.ofServer)
    }
}
