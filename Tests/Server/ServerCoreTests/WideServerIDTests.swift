// Servers with the id 0 or an id above 255: their sessions, and the servers that may join them.

import AviaryJute
import AviaryRecords
import Configuration
import Testing

@testable import ServerCore

struct WideServerIDTests {
    /// The times are chosen so that an id of the servers 0, 128 and 255 could look like no session.
    @Test(arguments: [(0, 0), (300, 44), (128, 128), (255, 255), (511, 255)] as [(Int64, UInt64)])
    func `a session id begins with the lowest byte of its server's id`(id: Int64, byte: UInt64) {
        for time in [0, 1, 1_800_000_000_000] as [Int64] {
            var generator = SessionIDGenerator(server: ServerID(id), milliseconds: time)
            let session = generator.make()
            #expect(UInt64(bitPattern: session.rawValue) >> 56 == byte)
            #expect(OwnerKind(session.rawValue) == .ephemeral(session))
        }
    }

    /// Returns the leader's answer to a change of these members, and the reason in its log.
    private func answer(
        _ ids: [Int64], joining: String? = nil, leaving: String? = nil, extendedTypes: Bool = false
    ) throws -> (error: ErrorCode?, reason: String?) {
        var access = AccessSettings()
        access.skipsACLs = true
        var preparation = Preparation(
            access: AccessControl(access), extendedTypesEnabled: extendedTypes,
            reconfigEnabled: true)
        let server = try StandaloneServer()
        let tree = server.replica.tree
        preparation.pending.willPrepare(over: tree)
        let lines = ids.map { "server.\($0)=h\($0):1:2;3" }
        var members = try Membership(text: Array(lines.joined(separator: "\n").utf8))
        members.version = 7
        var reason: String?
        let context = Preparation.Context(
            tree: tree, zxid: Zxid(10), time: 1, session: .none, credentials: [],
            membership: MembershipState(
                committed: members, lastSeen: members, voterCountMin: 1,
                canActivate: { _ in true }, handOver: { _, _ in false }, explain: { reason = $0 }))
        let request = WriteRequest.reconfig(
            ReconfigRequest(
                joining: joining.map { ByteString($0) }, leaving: leaving.map { ByteString($0) },
                members: nil, version: -1))
        do {
            _ = try preparation.prepare(request, context)
            return (nil, reason)
        } catch {
            return (error, reason)
        }
    }

    @Test func `a server that could generate another server's session ids may not join`() throws {
        let refused = try answer([1, 2, 3], joining: "server.257=h:1:2;3")
        #expect(refused.error == .badArguments)
        #expect(refused.reason?.contains("server ids 1 and 257") == true)
        #expect(try answer([1, 2, 3], joining: "server.300=h:1:2;3,server.0=i:1:2;3").error == nil)
        #expect(try answer([1, 2, 3], joining: "server.257=h:1:2;3", leaving: "1").error == nil)
    }

    @Test func `with extended types no server above 254 may join`() throws {
        let refused = try answer([1, 2, 3], joining: "server.300=h:1:2;3", extendedTypes: true)
        #expect(refused.error == .badArguments)
        #expect(refused.reason?.contains("extendedTypesEnabled") == true)
    }

    // Servers that run Apache ZooKeeper have accepted these members. They could not be removed
    // otherwise.
    @Test func `an ensemble that already has such ids can still be changed`() throws {
        #expect(try answer([1, 2, 257], joining: "server.4=h:1:2;3").error == nil)
        #expect(try answer([1, 2, 257], leaving: "2").error == nil)
        #expect(try answer([1, 2, 300], leaving: "2", extendedTypes: true).error == nil)
        #expect(try answer([1, 2, 257], joining: "server.513=h:1:2;3").error == .badArguments)
    }
}
