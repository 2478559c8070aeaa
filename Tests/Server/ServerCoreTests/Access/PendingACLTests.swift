import AviaryJute
import AviaryRecords
import Testing

@testable import ServerCore

/// An ACL applies from the moment in which it is proposed: later writes are checked against it,
/// although no server has applied it yet.
struct PendingACLTests {
    private let closed = [
        ACL(permissions: .all, identity: Identity(scheme: "digest", id: "someone:else"))
    ]

    private typealias Write = (type: OpCode, body: (inout JuteWriter) -> Void)

    private func create(_ path: Path, acl: [ACL] = ACL.open) -> Write {
        (
            .create,
            { CreateRequest(path: path, data: [], acl: acl, flags: 0).write(to: &$0) }
        )
    }
    private func setData(_ path: Path) -> Write {
        (.setData, { SetDataRequest(path: path, data: [1], version: -1).write(to: &$0) })
    }
    private func delete(_ path: Path) -> Write {
        (.delete, { DeleteRequest(path: path, version: -1).write(to: &$0) })
    }
    private func setACL(_ path: Path, _ acl: [ACL]) -> Write {
        (.setACL, { SetACLRequest(path: path, acl: acl, version: -1).write(to: &$0) })
    }
    private func multi(_ writes: [Write]) -> Write {
        (
            .multi,
            { writer in
                for write in writes {
                    MultiHeader(type: write.type, error: ErrorCode(rawValue: -1))
                        .write(to: &writer)
                    write.body(&writer)
                }
                MultiHeader.end.write(to: &writer)
            }
        )
    }

    /// Sends all writes before any of them is durable.
    ///
    /// Returns the result of each.
    ///
    /// `fromOthers`: each write comes from its own client.
    private func outcomes(
        _ server: StandaloneServer, _ writes: [Write], fromOthers: Bool
    ) throws -> [ErrorCode] {
        let first = try server.client()
        let clients = try writes.map { _ in fromOthers ? try server.client() : first }
        server.isDiskHeld = true
        for (number, write) in writes.enumerated() {
            clients[number].send { writer in
                RequestHeader(xid: Xid(Int32(number + 1)), type: write.type).write(to: &writer)
                write.body(&writer)
            }
            #expect(clients[number].takeFrame() == nil, "nothing of it is applied yet")
        }
        server.isDiskHeld = false
        server.perform()
        return try clients.enumerated().map { number, client in
            let frame = try #require(client.takeFrame())
            var reader = JuteReader(frame.rawSpan)
            let header = try ReplyHeader(from: &reader)
            guard writes[number].type == .multi, header.error == .ok else { return header.error }
            // The first result with an error shows why the multi has failed.
            while let result = try? MultiHeader(from: &reader), !result.isDone {
                guard result.type == .error else { return .ok }
                let error = ErrorCode(rawValue: try reader.readInt32())
                if error != .ok { return error }
            }
            return .ok
        }
    }

    @Test(arguments: [false, true])
    func `writes after a setACL that forbids them are refused`(fromOthers: Bool) throws {
        let server = try StandaloneServer()
        let client = try server.client()
        try client.create("/a")
        try client.create("/a/b")
        let errors = try outcomes(
            server,
            [
                setACL("/a", closed), create("/a/c"), setData("/a"), delete("/a/b"),
                setACL("/a", ACL.open), multi([setData("/a/b"), setData("/a")]),
                multi([create("/a/c")]), setData("/a/b"),
            ], fromOthers: fromOthers)
        #expect(errors == [.ok, .noAuth, .noAuth, .noAuth, .noAuth, .noAuth, .noAuth, .ok])
        #expect(try client.has("/a/b") && !client.has("/a/c"))
    }

    @Test(arguments: [false, true])
    func `writes after a setACL that allows them succeed`(fromOthers: Bool) throws {
        let server = try StandaloneServer()
        let client = try server.client()
        let admin = [ACL(permissions: .admin, identity: .anyone)]
        try client.create("/a", acl: admin)
        let errors = try outcomes(
            server,
            [
                setData("/a"), setACL("/a", ACL.open), setData("/a"), create("/a/b"),
                multi([delete("/a/b"), setData("/a")]), setACL("/a", admin), create("/a/b"),
            ], fromOthers: fromOthers)
        #expect(errors == [.noAuth, .ok, .ok, .ok, .ok, .ok, .noAuth])
    }

    @Test(arguments: [false, true])
    func `a proposed znode has its ACL at once, and a later znode at the same path has its own`(
        fromOthers: Bool
    ) throws {
        let server = try StandaloneServer()
        let errors = try outcomes(
            server,
            [
                create("/a", acl: closed), create("/a/b"), setData("/a"), setACL("/a", ACL.open),
                delete("/a"), setData("/a"), create("/a"), setData("/a"), create("/a/b"),
                delete("/a/b"), delete("/a"), create("/a", acl: closed), setData("/a"),
            ], fromOthers: fromOthers)
        #expect(
            errors == [
                .ok, .noAuth, .noAuth, .noAuth, .ok, .noNode, .ok, .ok, .ok, .ok, .ok, .ok, .noAuth,
            ])
    }

    @Test
    func
        `in a multi, earlier operations decide the permissions, and a failed multi leaves no ACL`()
        throws
    {
        let server = try StandaloneServer()
        let errors = try outcomes(
            server,
            [
                multi([create("/a", acl: closed), create("/a/b")]), create("/a"), setData("/a"),
                multi([delete("/a"), create("/a", acl: closed), setData("/a")]), setData("/a"),
            ], fromOthers: false)
        #expect(errors == [.noAuth, .ok, .ok, .noAuth, .ok])
    }
}
