import AviaryDigestMD5
import AviaryJute
import AviaryRecords
import Configuration
import Testing

@testable import ServerCore

/// How clients authenticate, when they must, and which permissions they get.
struct AuthenticationTests {
    private let sasl = OpCode.sasl

    private func token(_ answer: RawClient.Answer) throws -> [UInt8]? {
        var reader = JuteReader(answer.body.rawSpan)
        return try reader.readBuffer()
    }

    private func server(
        _ adjust: @escaping (inout AccessSettings) -> Void
    ) throws -> StandaloneServer {
        try StandaloneServer { adjust(&$0.access) }
    }

    private func acl(_ scheme: ByteString, _ id: ByteString) -> [ACL] {
        [ACL(permissions: .all, identity: Identity(scheme: scheme, id: id))]
    }

    private static let digests: [(DigestAlgorithm, ByteString)] = [
        (.sha1, "u:Jq7wMyA/w2Vd5WIDAKdu4OIIFEQ="),
        (.sha256, "u:/Y8xRBngpX5duYn15uUqIRaIaCviy5TEwSk419hCwuA="),
        (.md5, "u:wj9ntl1lUHd6RGlGHs+1Hg=="),
    ]

    @Test(arguments: digests)
    func `the settings choose the hash of digest identities`(
        _ algorithm: DigestAlgorithm, _ id: ByteString
    ) throws {
        let server = try server { $0.digestAlgorithm = algorithm }
        let client = try server.client()
        #expect(try client.authenticate("digest", "u:p").error == .ok)
        #expect(try client.create("/a", acl: acl("auth", "")).error == .ok)
        let answer = try client.ask(.getACL) { $0.writeBuffer(Array("/a".utf8)) }
        var reader = JuteReader(answer.body.rawSpan)
        #expect(try ACL.readList(from: &reader) == acl("digest", id))
    }

    @Test func `without the digest scheme no password counts, and no ACL can use it`() throws {
        let server = try server { $0.digestAlgorithm = nil }
        let client = try server.client()
        #expect(try client.create("/a", acl: acl("digest", "u:x")).error == .invalidACL)
        #expect(try client.authenticate("digest", "u:p").error == .authFailed)
        #expect(client.isClosed)
    }

    @Test func `a client without the required credential is told so and disconnected`() throws {
        let server = try server { $0.schemesRequired = ["digest"] }
        let stranger = try server.client()
        let refused = try stranger.ask(.ping, xid: -2)
        #expect(refused.error == .sessionClosedRequireAuth && refused.zxid == 0)
        #expect(stranger.isClosed)
        let client = try server.client()
        try client.authenticate("digest", "u:p")
        #expect(try client.has("/"))
    }

    private static let networks: [(ByteString, Bool)] = [
        ("127.0.0.0/8", true), ("127.0.0.1", true), ("127.0.0.1/+032", true), ("10.0.0.0/8", false),
        ("0.0.0.0/0", true), ("::1", false),
    ]

    @Test(arguments: networks)
    func `an ip ACL matches clients by their address`(_ id: ByteString, _ isAllowed: Bool) throws {
        let client = try server { _ in }.client()
        #expect(try client.create("/a", acl: acl("ip", id)).error == .ok)
        #expect(try client.watchable(.getData, "/a").error == (isAllowed ? .ok : .noAuth))
    }

    @Test(arguments: ["::1", "::/0", "0:0::/64", "0:0:0:0:0:0:0:1/128"] as [ByteString])
    func `an ip ACL matches IPv6 networks`(_ id: ByteString) throws {
        let server = try server { _ in }
        let address = Array(repeating: UInt8(0), count: 15) + [1]
        let client = try server.client(address: address)
        #expect(try client.create("/a", acl: acl("ip", id)).error == .ok)
        #expect(try client.has("/a"))
        #expect(try server.client().watchable(.getData, "/a").error == .noAuth)
    }

    @Test(
        arguments: [
            "::ffff:127.0.0.1", "1::2::3", "127.0.0.1/33", "::1/129", "localhost", "12345::",
            "127.1",
            "127.0.0.1/", "", "/8", "1:2:3:4:5:6:7",
        ] as [ByteString])
    func `an ip ACL without a valid address is refused`(_ id: ByteString) throws {
        let client = try server { _ in }.client()
        #expect(try client.create("/a", acl: acl("ip", id)).error == .invalidACL)
    }

    @Test func `skipACL gives every client all permissions`() throws {
        let server = try server { $0.skipsACLs = true }
        let client = try server.client()
        try client.create("/a", acl: acl("digest", "u:x"))
        #expect(try client.delete("/a").error == .ok)
    }

    // MARK: Names of ensembles

    @Test func `a client that looks for another ensemble is disconnected without an answer`() throws
    {
        let server = try server {
            $0.providers = [.ensemble]
            $0.ensembleNames = ["x", "y"]
        }
        let client = try server.client()
        #expect(try client.authenticate("ensemble", "y").error == .ok)
        #expect(try client.authenticate("ensemble", "").error == .ok)
        client.send { writer in
            RequestHeader(xid: Xid(-4), type: .auth).write(to: &writer)
            AuthPacket(scheme: "ensemble", auth: Array("z".utf8)).write(to: &writer)
        }
        #expect(client.isClosed && client.takeFrame() == nil)
    }

    // MARK: SASL

    @Test func `a failed login closes the connection unless the settings allow it`() throws {
        for isAllowed in [false, true] {
            let server = try server {
                $0.logins = ["bob": "secret"]
                $0.allowsFailedLogins = isAllowed
            }
            let client = try server.client()
            let challenge = try client.ask(sasl) { $0.writeBuffer([]) }
            #expect(try token(challenge)?.starts(with: Array("realm=\"zk-sasl-md5\"".utf8)) == true)
            let answer = try client.ask(sasl) { $0.writeBuffer(Array("username=\"bob\"".utf8)) }
            #expect(answer.error == (isAllowed ? .ok : .authFailed) && answer.zxid == 0)
            #expect(try token(answer) == nil)
            #expect(client.isClosed == !isAllowed)
        }
    }

    @Test(arguments: [nil, "bob", "alice", "super", "root"])
    func `a client gets the identity of its password, not of another user that it names`(
        _ authorization: String?
    ) throws {
        let server = try server {
            $0.providers = [.sasl]
            $0.logins = ["bob": "secret", "alice": "other", "root": "third"]
            $0.superUsers = ["root"]
        }
        let client = try server.client()
        let challenge = try token(try client.ask(sasl) { $0.writeBuffer([]) }) ?? []
        let nonce = try #require(DigestMD5Directives(challenge)?["nonce"])
        let uri = "zookeeper/zk-sasl-md5", realm = "zk-sasl-md5"
        let proof = DigestMD5Proof(
            user: "bob", realm: realm, password: "secret", isUTF8: true, nonce: nonce,
            cnonce: Array("c".utf8), uri: Array(uri.utf8),
            authorization: authorization.map { Array($0.utf8) })
        let said =
            "charset=utf-8,username=\"bob\",realm=\"\(realm)\",cnonce=\"c\",nc=00000001,"
            + "digest-uri=\"\(uri)\",qop=auth,nonce=\"\(String(decoding: nonce, as: UTF8.self))\","
            + "response=\(String(decoding: proof.ofClient, as: UTF8.self))"
            + (authorization.map { ",authzid=\"\($0)\"" } ?? "")
        #expect(try client.ask(sasl) { $0.writeBuffer(Array(said.utf8)) }.error == .ok)

        let connection = try #require(server.replica.clients[client.id])
        #expect(
            connection.credentials.filter { $0.scheme != "ip" } == [
                Identity(scheme: "sasl", id: "bob")
            ])
        #expect(try client.create("/bobs", acl: acl("sasl", "bob")).error == .ok)
        #expect(try client.watchable(.getData, "/bobs").error == .ok)
        for other in ["alice", "super", "root"] as [ByteString] {
            let path = Path("/of-\(other)")
            #expect(try client.create(path, acl: acl("sasl", other)).error == .ok)
            #expect(try client.watchable(.getData, path).error == .noAuth)
        }
    }

    @Test func `ACLs can name SASL users only if SASL is configured`() throws {
        let names: [(ByteString, Bool)] = [
            ("bob", true), ("bob@REALM", true), ("bob/host@REALM", true), ("a/b/c@R", false),
            ("a@b@c", false), ("", true), ("user@KERB.REALM/server.com", false), ("bob@R/", false),
            ("a/b", true), ("@", true),
        ]
        let with = try server { $0.providers = [.sasl] }.client()
        let without = try server { _ in }.client()
        for (number, (name, isValid)) in names.enumerated() {
            let path = Path("/\(number)")
            #expect(
                try with.create(path, acl: acl("sasl", name)).error
                    == (isValid ? .ok : .invalidACL), "\(name)")
            #expect(try without.create(path, acl: acl("sasl", name)).error == .invalidACL)
        }
    }
}
