import AviaryJute
import AviaryRecords
import Configuration
import Simulation
import Testing
import Tree

@testable import ServerCore

/// How the measured memory, and that of other voters, limits the tree.
struct TreeRoomTests {
    private let data = [UInt8](repeating: 7, count: 4000)

    private func measure(_ server: StandaloneServer, free: Int, times: Int = 5) {
        for _ in 0..<times { server.replica.measuredMemory(free: free, server.replica.now) }
    }

    @Test(arguments: [false, true])
    func `a lasting shortage refuses growth, and a burst does not`(isNewer: Bool) throws {
        let server = try StandaloneServer { $0.keys.sendsNewerErrorCodes = isNewer }
        let client = try server.client()
        measure(server, free: 1 << 20)
        measure(server, free: -1, times: 4)
        #expect(try client.create("/a", data).error == .ok)
        measure(server, free: -1, times: 1)
        #expect(try client.create("/b", data).error.rawValue == (isNewer ? -125 : -1))
        #expect(try server.word("mntr").contains("The server has little free memory"))
        measure(server, free: 1 << 20, times: 1)
        #expect(try client.create("/b", data).error == .ok)
    }

    @Test func `locks get one reserve when the room shrinks below the tree`() throws {
        let server = try StandaloneServer()
        let client = try server.client()
        measure(server, free: 8 << 20)
        for _ in 0..<400 { try client.create("/", data, flags: 2) }
        var errors: [ErrorCode] = []
        for _ in 0..<250 {
            measure(server, free: -(8 << 20))
            errors.append(try client.create("/", data, flags: 3).error)
        }
        #expect(errors[150] == .ok && errors.last == .noRoom)
    }

    @Test func `the key turns the measurement off too`() throws {
        let server = try StandaloneServer { $0.limitsTree = false }
        measure(server, free: -1)
        #expect(try server.client().create("/a", data).error == .ok)
    }

    @Test func `the records that a follower keeps count, and the warning says how to free them`()
        throws
    {
        let server = try StandaloneServer()
        let report = MemoryReport(limit: 128 << 20, treeSizeMax: 90 << 20, recordCount: 600_000)
        #expect(MemoryReport(data: report.data) == report)
        server.replica.preparation.room.update(
            [ServerID(1): MemoryReport(limit: 128 << 20), ServerID(2): report], server.replica.tree)
        #expect(server.replica.preparation.room.sizeMax == 0)
        #expect(server.replica.memoryWarnings.first?.text.hasSuffix("aviary roll") == true)
    }

    @Test(arguments: [false, true])
    func `a full tree gets one snapshot after many deletes, so that a restart frees their records`(
        restartsEarly: Bool
    ) throws {
        var server = try StandaloneServer()
        func snapshotCount(free: Int, times: Int = 8) -> Int {
            for _ in 0..<times {
                measure(server, free: free, times: 1)
                server.pass(1000)
            }
            return Int(server.replica.metrics[.snapshottime].count)
        }
        let client = try server.client()
        let paths = (0..<200).map { Path(Array("/\($0)".utf8)) }
        for path in paths { try client.create(path) }
        #expect(snapshotCount(free: 0) == 0, "nothing is deleted")
        for path in paths { try client.delete(path) }
        #expect(snapshotCount(free: 0, times: 1) == 0, "more deletes may follow")
        #expect(snapshotCount(free: 50_000) == 0, "the tree has room")
        if restartsEarly { server = try StandaloneServer(server.fileSystem) }
        #expect(server.replica.tree.recordCount > 200)
        #expect(snapshotCount(free: 0) == 1)
        let again = try StandaloneServer(server.fileSystem)
        #expect(again.replica.tree.recordCount == server.replica.tree.recordCount - 200)
    }

    @Test func `a throttle shrinks the buffers, and takes no share from the tree`() {
        let budget = MemoryBudget(limit: nil, throttle: 64 << 20)
        #expect(budget.tree == nil && budget.recent == 2 << 20)
    }
}
