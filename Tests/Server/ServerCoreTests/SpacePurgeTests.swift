import AviaryJute
import AviaryRecords
import Simulation
import Storage
import Testing

/// A disk with five snapshots, and a log after each.
struct SpacePurgeTests {
    private let disk: PreparedDisk
    private let purge: SpacePurge

    init() throws {
        disk = try PreparedDisk()
        for first in stride(from: Int64(0), to: 50, by: 10) {
            try disk.writeSnapshot(Zxid(first))
            try disk.writeLog((1...10).map { Zxid(first + $0) })
        }
        purge = SpacePurge(ScriptedLeader.directories, in: disk.fileSystem, isOneDisk: true)
    }

    @Test(arguments: [(200, 5), (145, 4), (10, 1)] as [(Int64, Int)])
    func `only as much goes as the room demands`(percent: Int64, kept: Int) throws {
        disk.fileSystem.capacity =
            (purge.size(of: .log) + purge.size(of: .snapshot)) * percent / 100
        #expect(try purge.run(snapshotSize: 0).keptCount == kept)
        #expect(try disk.names.count { $0.hasPrefix("snapshot.") } == kept)
    }

    @Test func `a damaged snapshot is never the only one`() throws {
        let (path, junk) = (ScriptedLeader.directories.snapshots + "/snapshot.28", [UInt8(99)])
        try disk.fileSystem.open(path, .update).write(junk.rawSpan, at: 100)
        disk.fileSystem.capacity = 1
        _ = try purge.run(snapshotSize: 0)
        #expect(
            try disk.names.filter { $0.hasPrefix("snapshot.") }.sorted() == [
                "snapshot.1e", "snapshot.28",
            ])
    }
}
