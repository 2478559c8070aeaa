import AviaryJute
import AviaryRecords
import Configuration
import Formats
import Storage
import Testing
import Tree

@testable import ServerCore

struct AdministrationTests {
    @Test func `JSON has the format of Apache ZooKeeper`() {
        let value = JSONValue.object([
            .init("a", .integer(-1)), .init("b", .list([])), .init("c", .object([])),
            .init("d", .list([.object([.init("x", .bool(true))]), .null])),
            .init("e\"", .string("\u{1}\n\\é")), .init("f", .formatted("0.5")),
        ])
        #expect(
            value.text(.apache) == """
                {
                  "a" : -1,
                  "b" : [ ],
                  "c" : { },
                  "d" : [ {
                    "x" : true
                  }, null ],
                  "e\\"" : "\\u0001\\n\\\\é",
                  "f" : 0.5
                }
                """)
    }

    @Test func `every name and alias finds its command`() {
        for command in AdminCommand.allCases {
            for name in [command.name] + command.aliases {
                #expect(AdminCommand(named: name) == command)
            }
        }
        #expect(AdminCommand(named: "nosuch") == nil)
    }

    @Test func `commands that need no service also answer without a quorum`() throws {
        let server = try StandaloneServer()
        server.replica.role = .looking
        for command in AdminCommand.allCases {
            let answer = server.replica.administer(command, [:], server.moment)
            #expect((answer == .notServing) == command.needsService, "\(command)")
        }
        #expect(!server.replica.readiness(server.moment).isGood)
        #expect(server.replica.liveness(server.moment).isGood)
        server.replica.role = .failed
        #expect(!server.replica.liveness(server.moment).isGood)
    }

    @Test func `only administrators see session ids`()
        throws
    {
        let server = try StandaloneServer {
            $0.fourLetterWords = .standard
        }
        let client = try server.client()
        try client.create("/mine", flags: 1)
        _ = try client.watchable(.exists, "/mine", watch: true)
        let id = client.session
        let forms = ["\(id.rawValue)", String(id.rawValue, radix: 16)]
        for word in FourLetterWords.Word.allCases {
            let text = try server.word(word.name)
            #expect(!forms.contains { text.contains($0) }, "\(word)")
        }
        for command in AdminCommand.allCases {
            func answer(_ isAdministrator: Bool) -> String {
                server.json(command, isAdministrator: isAdministrator)
            }
            let hidden = answer(false)
            #expect(!forms.contains { hidden.contains($0) }, "\(command)")
            #expect(answer(true).contains(forms[0]) == command.showsSessions, "\(command)")
            #expect(hidden.contains("Authorization") == command.dependsOnCaller, "\(command)")
        }
        // The lines of one session still have the same number in two answers.
        let name = "\(SessionNames(secret: server.replica.seed).number(id))"
        for command in AdminCommand.allCases where command.showsSessions {
            let text = server.json(command)
            #expect(text.contains(name), "\(command)")
        }
    }

    @Test(
        arguments: [
            (nil, 401), ("", 401), ("digest", 401), ("nosuch x", 401), ("x509", 401),
            ("digest u:p", 403), ("digest super:secret", nil),
        ] as [(String?, Int?)])
    func `snapshots need all permissions on the root`(_ header: String?, _ status: Int?) throws {
        let superuser = DigestCredential.identity(of: Array("super:secret".utf8)).id.description
        let server = try StandaloneServer { $0.access.superDigest = superuser }
        let client = try server.client()
        let reader = ACL(permissions: .read, identity: .anyone)
        let answer = try client.ask(.setACL) {
            SetACLRequest(path: "/", acl: [reader], version: -1).write(to: &$0)
        }
        #expect(answer.error == .ok)
        let refusal = server.replica.authorize(
            header: header, address: [127, 0, 0, 1], subject: nil)
        #expect(refusal?.status == status)
    }

    @Test func `an HTTP date has the right format`() {
        #expect(CalendarDate.http(milliseconds: 784_111_777_000) == "Sun, 06 Nov 1994 08:49:37 GMT")
    }

    @Test func `an unknown password reveals no session ids, even with an open root`()
        throws
    {
        let superuser = DigestCredential.identity(of: Array("super:secret".utf8)).id.description
        let server = try StandaloneServer {
            ($0.access.superDigest, $0.keys.admin.trustsRootACL) = (superuser, true)
        }
        func isAdministrator(_ header: String?) -> Bool {
            server.replica.isAdministrator(header: header, address: [127, 0, 0, 1], subject: nil)
        }
        #expect(isAdministrator("digest super:secret"))
        for header in [nil, "", "digest a:b", "ip"] { #expect(!isAdministrator(header)) }
        let boss = ACL(
            permissions: .all, identity: DigestCredential.identity(of: Array("boss:x".utf8)))
        let everybody = ACL(permissions: .all, identity: .anyone)
        let answer = try server.client().ask(.setACL) {
            SetACLRequest(path: "/", acl: [everybody, boss], version: -1).write(to: &$0)
        }
        #expect(answer.error == .ok)
        #expect(isAdministrator("digest boss:x") && !isAdministrator("digest a:b"))
    }

    @Test func `a restore brings back the snapshot and disconnects all clients`() throws {
        let server = try StandaloneServer()
        let client = try server.client()
        try client.create("/kept")
        let image = try server.download()
        try client.create("/gone")
        let before = server.replica.lastZxid
        let answer = server.replica.restore(image.bytes.rawSpan, server.moment)
        server.perform()
        #expect(answer.error == nil && answer.status == 200)
        #expect(server.replica.lastZxid > before)
        #expect(client.isClosed)
        #expect(server.replica.tree.find("/kept") != nil)
        #expect(server.replica.tree.find("/gone") == nil)
        try server.client().create("/after")

        let again = try StandaloneServer(server.fileSystem)
        #expect(again.replica.tree.find("/kept") != nil)
        #expect(again.replica.tree.find("/gone") == nil)
        #expect(again.replica.tree.find("/after") != nil)
    }

    @Test func `a snapshot shows its first moment, although clients write until its end`() throws {
        let server = try StandaloneServer()
        let client = try server.client()
        for number in 0..<20 { try client.create(Path(Array("/old\(number)".utf8))) }
        let (zxid, digest) = (server.replica.lastZxid, server.replica.treeDigest)
        let download = try server.replica.beginDownload(server.moment)
        var (image, count) = (SnapshotAnswer?.none, 0)
        while image == nil {
            count += 1
            try server.client().create(Path(Array("/old19/new\(count)".utf8)))
            // No other snapshot begins meanwhile.
            server.replica.beginSnapshot()
            image = try server.replica.advance(download, sliceBytes: 100, server.moment)
        }
        #expect(count > 5 && image?.zxid == zxid && image?.isSaved == true)
        var loader = DatabaseLoader(DataTree(seed: 1))
        loader.reset()
        let bytes = try #require(image).bytes
        let trailer = try SnapshotImage.read(bytes.rawSpan, into: &loader)
        #expect(trailer.lastZxid == zxid && trailer.digest?.digest == digest)
        #expect(
            loader.tree.digest == digest && Array(loader.sessionTimeouts.keys) == [client.session])

        // The server's own copy and the log after it have everything.
        let again = try StandaloneServer(server.fileSystem)
        #expect(again.replica.metrics[.startupTxnsLoaded].sum == 2 * count)
        #expect(again.replica.treeDigest == server.replica.treeDigest)
    }

    @Test func `a snapshot is refused if the server replaces its data meanwhile`() throws {
        let server = try StandaloneServer()
        let image = try server.download().bytes
        let download = try server.replica.beginDownload(server.moment)
        #expect(server.replica.restore(image.rawSpan, server.moment).error == nil)
        let refusal = #expect(throws: SnapshotRefusal.self) {
            try server.replica.advance(download, server.moment)
        }
        #expect(refusal?.answer.status == 503)
    }

    @Test func `a restored snapshot of another ensemble does not bring its members`() throws {
        func server(host: ByteString) throws -> (StandaloneServer, Membership) {
            let server = try StandaloneServer()
            let member = Member(
                id: ServerID(1), quorum: Endpoint(host: host, port: 2888),
                election: Endpoint(host: host, port: 3888), client: nil, role: .participant)
            let members = Membership(version: 5, members: [member])
            server.replica.installConfiguration(members)
            return (server, members)
        }
        let (own, members) = try server(host: "own")
        let image = try server(host: "other").0.download()
        #expect(own.replica.restore(image.bytes.rawSpan, own.moment).error == nil)
        let tree = own.replica.tree
        let index = try #require(tree.find("/zookeeper/config"))
        #expect(tree.data(of: index) == Array(members.text.utf8))
    }

    @Test func `a damaged snapshot is refused, and the database stays the same`() throws {
        let server = try StandaloneServer()
        let client = try server.client()
        try client.create("/kept")
        let image = try server.download().bytes
        for place in stride(from: 0, to: image.count, by: 7) {
            var changed = image
            changed[place] ^= 0x40
            let answer = server.replica.restore(changed.rawSpan, server.moment)
            #expect(answer.status == 500, "byte \(place)")
            #expect(
                server.replica.restore(Array(image[..<place]).rawSpan, server.moment).status == 500)
        }
        #expect(!client.isClosed)
        #expect(server.replica.tree.find("/kept") != nil)
    }
}
