import AviaryRecords
import Testing
import Tree

@testable import ServerCore

struct VersionTests {
    @Test func `the version after -2 is 0, because -1 means any version`() throws {
        let server = try StandaloneServer()
        let client = try server.client()
        let zxid = try client.create("/a").zxid
        let header = TransactionHeader(
            session: .none, cxid: Xid(1), zxid: Zxid(zxid), time: 1, type: .setData)
        server.replica.tree.apply(
            Transaction(header: header, body: .setData("/a", data: [], version: -3)))
        for (before, after) in [(-3, -2), (-2, 0), (0, 1)] as [(Int32, Int32)] {
            #expect(try client.setData("/a", [], version: before).error == .ok)
            let index = try #require(server.replica.tree.find("/a"))
            #expect(server.replica.tree.persistedStat(of: index).version == after)
        }
    }
}
