import AviaryJute
import AviaryRecords
import Testing
import Tree

@testable import ServerCore

/// The parts of the console that the replica answers.
struct ConsoleTests {
    private let anyone = [Identity(scheme: "ip", id: "127.0.0.1")]
    private let owner = DigestCredential.identity(of: Array("owner:x".utf8))
    private var closed: [ACL] { [ACL(permissions: .all, identity: owner)] }

    /// Reads a whole list of children, page by page.
    private func children(
        _ path: Path, pageOf count: Int, _ server: StandaloneServer, _ held: [Identity]
    ) throws(ErrorCode) -> [[ByteString]] {
        var pages: [[ByteString]] = []
        var after: ByteString?
        repeat {
            let listing = ChildListing(of: path, after: after, credentials: held)
            var page = NamePage(countMax: count)
            while true {
                let slice = try listing.next(server.replica, before: page.end).get()
                page.add(slice.names)
                if slice.isLast { break }
            }
            pages.append(page.names)
            after = page.next
        } while after != nil
        return pages
    }

    @Test func `children come in the order of their names, each once`() throws {
        let server = try StandaloneServer()
        let client = try server.client()
        try client.create("/a")
        let names = (0..<2500).map { ByteString("\($0 * 7919 % 2500)") }
        for name in names { try client.create(Path("/a").appending(name)) }
        for count in [1000, 2500, 3000] {
            let pages = try children("/a", pageOf: count, server, anyone)
            #expect(pages.count == (2500 + count - 1) / count)
            #expect(pages.flatMap { $0 } == names.sorted())
        }
        #expect(server.replica.tree.find("/a") != nil)
        #expect(throws: ErrorCode.noNode) { try children("/b", pageOf: 1, server, anyone) }
    }

    @Test func `a znode is shown as far as a client may read it`() throws {
        let server = try StandaloneServer()
        let client = try server.client()
        try client.create("/a", Array(repeating: 7, count: ZnodeView.dataMax + 1))
        try client.create("/a/shut", acl: closed)
        let held = anyone + [owner]
        let view = try server.replica.znode(at: "/a", credentials: anyone).get()
        #expect(view.data.count == ZnodeView.dataMax)
        #expect(view.stat.dataLength == Int32(ZnodeView.dataMax) + 1)
        #expect(server.replica.znode(at: "/a/shut", credentials: anyone) == .failure(.noAuth))
        #expect(server.replica.znode(at: "/none", credentials: anyone) == .failure(.noNode))
        #expect(try server.replica.znode(at: "/a/shut", credentials: held).get().acl == closed)
        #expect(throws: ErrorCode.noAuth) { try children("/a/shut", pageOf: 1, server, anyone) }
        // Its name is visible, as in the client port, and nothing else.
        func child(_ held: [Identity]) -> ChildView? {
            server.replica.children(["shut"], of: "/a", credentials: held).first
        }
        #expect(child(anyone) == ChildView(name: "shut"))
        #expect(child(held)?.stat?.numChildren == 0)
    }

    private func search(
        _ text: String, _ server: StandaloneServer, _ held: [Identity]
    ) throws -> (found: [Path], lookedAt: Int) {
        let search = TreeSearch(for: text, in: server.replica, credentials: held)
        var found: [Path] = []
        var lookedAt = 0
        while true {
            let slice = try #require(search.next(server.replica))
            found += slice.found
            lookedAt += slice.lookedAt
            if slice.isLast { return (found.sorted(), lookedAt) }
        }
    }

    @Test func `a search finds parts of names, and nothing that a client cannot list`() throws {
        let server = try StandaloneServer()
        let client = try server.client()
        try client.authenticate("digest", "owner:x")
        for path in ["/Locks", "/Locks/my-LOCK-1", "/grün", "/app"] as [Path] {
            try client.create(path)
        }
        try client.create("/shut-lock", acl: closed)
        // This znode has no ACL, but only its owner can learn its name.
        try client.create("/shut-lock/inner-lock")
        for number in 0..<3000 { try client.create("/app/\(number)") }
        let found = try search("lock", server, anyone).found
        #expect(found == ["/Locks", "/Locks/my-LOCK-1", "/shut-lock"])
        #expect(
            try search("LOCK", server, anyone + [owner]).found.contains("/shut-lock/inner-lock"))
        #expect(try search("RÜN", server, anyone).found == ["/grün"])
        #expect(try search("/", server, anyone).found == [])
        #expect(try search("nosuch", server, anyone).lookedAt == server.replica.tree.nodeCount - 2)
    }

    @Test func `what was begun before the tree was loaded anew does not look complete`() throws {
        let server = try StandaloneServer()
        let client = try server.client()
        for number in 0..<3000 { try client.create("/\(number)") }
        let search = TreeSearch(for: "299", in: server.replica, credentials: anyone)
        let listing = ChildListing(of: "/", after: nil, credentials: anyone)
        var page = NamePage(countMax: 5000)
        #expect(search.next(server.replica)?.isLast == false)
        page.add(try listing.next(server.replica, before: nil).get().names)
        let names = (0..<3000).map { ByteString("\($0)") }
        // So a server takes over the snapshot of its leader.
        server.replica.tree.reset()
        for name in names { try client.create(Path.root.appending(name)) }
        #expect(search.next(server.replica) == nil)
        while true {
            let slice = try listing.next(server.replica, before: nil).get()
            page.add(slice.names)
            if slice.isLast { break }
        }
        #expect(page.names.filter { $0 != "zookeeper" } == names.sorted())
    }

    private func queues(
        _ server: StandaloneServer, _ held: [Identity]
    ) -> [(path: Path, queue: QueueBook.Queue)] {
        let gathering = QueueGathering(server.replica, credentials: held)
        var book = QueueBook(membersMax: 2)
        while true {
            let (znodes, isLast) = gathering.next(server.replica)
            book.add(znodes)
            if isLast { return book.longest(10) }
        }
    }

    @Test func `queues have their members in order, and a closed one is invisible`() throws {
        let server = try StandaloneServer()
        let first = try server.client(), second = try server.client()
        try first.authenticate("digest", "owner:x")
        for path in ["/lock", "/long"] as [Path] { try first.create(path) }
        try first.create("/shut", acl: closed)
        try second.create("/lock/b-lock-", Array("host-2".utf8), flags: 3)
        try first.create("/lock/a-lock-", flags: 3)
        for _ in 0..<3 { try first.create("/long/n_", flags: 3) }
        try first.create("/shut/n_", flags: 3)
        try first.create("/lock/plain", flags: 1)
        let found = queues(server, anyone)
        #expect(found.map(\.path) == ["/long", "/lock", "/lock"])
        #expect(found.map(\.queue.count) == [3, 2, 1])
        #expect(found.map(\.queue.isOrdered) == [true, true, false])
        let names = found[1].queue.first.map(\.name)
        #expect(names == ["b-lock-0000000000", "a-lock-0000000001"])
        #expect(found[0].queue.first.map(\.number) == [0, 1])
        #expect(queues(server, anyone + [owner]).count == 4)

        let members = server.replica.members(
            names + ["gone"], ofQueue: "/lock", credentials: anyone)
        #expect(members.map(\.session) == [second.session, first.session])
        #expect(members[0].data == Array("host-2".utf8))
        #expect(server.replica.members(names, ofQueue: "/shut", credentials: anyone).isEmpty)
    }

    @Test func `a group without numbers has its members in the order of their names`() throws {
        let server = try StandaloneServer()
        let client = try server.client()
        try client.create("/web")
        for path in ["/web/c", "/web/a", "/web/b"] as [Path] { try client.create(path, flags: 1) }
        let group = try #require(queues(server, anyone).first)
        #expect(group.path == "/web" && group.queue.count == 3 && !group.queue.isOrdered)
        #expect(group.queue.first.map(\.name) == ["a", "b"])
        #expect(!server.replica.hasOneChild("/web"))
    }

    @Test func `a session shows its client, its ephemerals and its watches`() throws {
        let server = try StandaloneServer()
        let client = try server.client(address: [10, 0, 0, 7])
        try client.authenticate("digest", "owner:x")
        try client.create("/shut", acl: closed)
        for path in ["/mine", "/shut/mine"] as [Path] {
            try client.create(path, flags: 1)
            _ = try client.watchable(.exists, path, watch: true)
        }
        #expect(server.replica.sessionTimeouts.keys.contains(client.session))
        func view(_ held: [Identity]) throws -> SessionView {
            try #require(
                server.replica.sessions([client.session], credentials: held, server.now).first)
        }
        let hidden = try view(anyone)
        #expect(hidden.ephemeralCount == 2 && hidden.ephemerals == ["/mine"])
        #expect(hidden.connection?.watchCount == 2 && hidden.connection?.watches == ["/mine"])
        #expect(hidden.connection?.address == "10.0.0.7:1")
        #expect(try view(anyone + [owner]).ephemerals == ["/mine", "/shut/mine"])
        client.disconnect()
        #expect(try view(anyone).connection == nil)
    }

    @Test func `a server tells its state, its figures and what has happened`() throws {
        let server = try StandaloneServer()
        try server.client().create("/a")
        server.replica.adminPort = 8080
        let glance = server.replica.glance(server.now)
        #expect(glance.state == .standalone && glance.connections == 1 && glance.znodes == 6)
        #expect(glance.events.map(\.text) == ["serves alone"])
        #expect(try server.word("mntr").contains("zk_admin_port\t8080\n"))
        server.replica.role = .looking
        #expect(server.replica.glance(server.now).state == .noQuorum)
    }

    @Test func `a leader tells which servers it has lost, and which are back`() {
        var events = ServerEvents()
        let now = Moment(monotonicMilliseconds: 1, wallMilliseconds: 2)
        func follow(_ servers: Int64...) { events.noteLearners(servers.map { ServerID($0) }, now) }
        follow(1)
        follow(3, 1)
        follow(1)
        follow()
        follow(1, 3)
        #expect(
            events.all.map(\.text) == [
                "lost server 3", "lost server 1", "has server 1 back", "has server 3 back",
            ])
        events.noteRole(.looking, now)
        follow(1)
        #expect(events.all.last?.text == "looks for a leader")
    }

    @Test func `only the last events are kept`() {
        var events = ServerEvents()
        let now = Moment(monotonicMilliseconds: 1, wallMilliseconds: 2)
        for number in 0..<60 { events.noteRole(.following(ServerID(Int64(number))), now) }
        #expect(events.all.count == ServerEvents.countMax)
        #expect(events.all.last == ServerEvent(time: 2, text: "follows server 59"))
    }
}
