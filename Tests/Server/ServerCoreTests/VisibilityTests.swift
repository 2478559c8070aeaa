import AviaryJute
import AviaryRecords
import Testing

@testable import ServerCore

struct VisibilityTests {
    /// A server with `/open/a/b`, and with `/shut` and `/open/shut`, which only `owner:x` may read.
    private func server() throws -> StandaloneServer {
        let superuser = DigestCredential.identity(of: Array("super:secret".utf8)).id.description
        let server = try StandaloneServer { $0.access.superDigest = superuser }
        let client = try server.client()
        let owner = [
            ACL(permissions: .all, identity: DigestCredential.identity(of: Array("owner:x".utf8)))
        ]
        for path in ["/open", "/open/a", "/open/a/b"] as [Path] { try client.create(path) }
        for path in ["/shut", "/open/shut"] as [Path] {
            try client.create(path, acl: owner)
            // Its children have no ACL, but their names are hidden.
            try client.authenticate("digest", "owner:x")
            try client.create(path.appending("in"))
            try client.create(path.appending("in").appending("deep"))
        }
        return server
    }

    private func seen(_ path: Path, _ header: String?, _ server: StandaloneServer) -> Path {
        let held = server.replica.identities(
            header: header, address: [127, 0, 0, 1], subject: nil)
        return server.replica.visiblePath(path, credentials: held)
    }

    @Test(
        arguments: [
            ("/", "/"), ("/open", "/open"), ("/open/a/b", "/open/a/b"), ("/shut", "/shut"),
            ("/shut/in", "/shut"), ("/shut/in/deep", "/shut"), ("/open/shut/in", "/open/shut"),
            // What does not exist hides the names below it.
            ("/open/gone", "/open/gone"), ("/open/gone/x", "/open/gone"),
            // Watches can have paths that no znode has.
            ("", "/"), ("open", "/"), ("/open//a", "/open/"),
        ] as [(Path, Path)])
    func `a path is cut where a client could not list it`(_ path: Path, _ part: Path) throws {
        let server = try server()
        #expect(seen(path, nil, server) == part)
        #expect(seen(path, "digest owner:wrong", server) == part)
    }

    @Test(arguments: ["digest owner:x", "digest super:secret"])
    func `credentials open what the client port opens`(_ header: String) throws {
        let server = try server()
        for path in ["/shut/in/deep", "/open/shut/in"] as [Path] {
            #expect(seen(path, header, server) == path)
        }
    }

    @Test func `a closed root hides every name`() throws {
        let server = try server()
        let writer = ACL(permissions: .write, identity: .anyone)
        let answer = try server.client().ask(.setACL) {
            SetACLRequest(path: "/", acl: [writer], version: -1).write(to: &$0)
        }
        #expect(answer.error == .ok)
        #expect(seen("/open/a", nil, server) == "/")
    }

    @Test func `a caller has the identities of a client with the same credentials`() throws {
        let server = try server()
        func identities(_ header: String?) -> [Identity] {
            server.replica.identities(header: header, address: [10, 0, 0, 7], subject: nil)
        }
        let address = Identity(scheme: "ip", id: "10.0.0.7")
        for header in [nil, "", "digest", "nosuch x", "ip"] {
            #expect(identities(header) == [address])
        }
        let user = DigestCredential.identity(of: Array("owner:x".utf8))
        #expect(identities("digest owner:x") == [address, user])
        #expect(identities("digest super:secret").last == Identity(scheme: "super", id: ""))
    }
}
