import AviaryJute
import AviaryRecords
import Simulation
import Storage
import Testing
import Tree

@testable import ServerCore

/// A start has the whole history or an error, whatever has happened to whole files.
struct LostFilesTests {
    /// The files of a server that was started four times, in the epochs 1, 1, 2 and 4.
    private struct Disk {
        let fileSystem = SimulatedFileSystem()
        let directories = DataDirectories(data: "/data")
        let tree = DataTree(seed: 1)
        let isOurs: Bool

        /// `isOurs`: the server keeps its known zxids, which Apache ZooKeeper does not.
        init(isOurs: Bool, snapshots: Set<Int> = []) throws {
            self.isOurs = isOurs
            try directories.prepare(in: fileSystem)
            let known = KnownZxids(beside: directories.snapshots, in: fileSystem)
            var count = 0
            for (epoch, first) in [(1, 1), (1, 4), (2, 1), (4, 1)] as [(Int32, UInt32)] {
                _ = try recover()
                var log = TransactionLog(
                    in: directories.logs, of: fileSystem, known: isOurs ? known : nil)
                for counter in first..<first + 3 {
                    log.append(write(Zxid(epoch: Epoch(epoch), counter: counter)))
                    try log.commit()
                    count += 1
                    if snapshots.contains(count) { try takeSnapshot() }
                }
            }
        }

        private func write(_ zxid: Zxid) -> LogEntry {
            let create = CreateTransaction(
                path: Path("/z\(zxid.hex)"), data: [1], acl: ACL.open, type: .create,
                isEphemeral: false, parentCVersion: -1)
            let header = TransactionHeader(
                session: .none, cxid: Xid(1), zxid: zxid, time: 7, type: .create)
            tree.apply(Transaction(header: header, body: .create(create)))
            let transaction = Transaction(
                header: header, body: .create(create),
                digest: TransactionDigest(treeDigest: tree.digest))
            return LogEntry(zxid: zxid, bytes: transaction.encoded)
        }

        private func takeSnapshot() throws {
            let zxid = tree.lastProcessed
            var writer = try SnapshotFileWriter(zxid, in: directories.snapshots, of: fileSystem)
            try writer.append(tree.snapshotBody(sessions: []))
            _ = try writer.finish(SnapshotTrailer(digest: nil, lastZxid: zxid))
        }

        func recover() throws(StorageError) -> (tree: DataTree, report: RecoveryReport) {
            var loader = DatabaseLoader(DataTree(seed: 7))
            var options = RecoveryOptions()
            options.isNotingZxids = isOurs
            let report = try Recovery.run(
                directories, in: fileSystem, options: options, into: &loader)
            return (loader.tree, report)
        }

        var error: StorageError? {
            do throws(StorageError) { _ = try recover() } catch { return error }
            return nil
        }

        func paths(_ kind: DataFile.Kind) throws -> [String] {
            try DataFile.list(kind, in: directories.logs, of: fileSystem).map(\.path)
        }

        /// Checks that a start has the whole tree, or says that files are gone.
        func expectWholeOrError(_ accident: String) {
            do throws(StorageError) {
                let found = try recover()
                #expect(found.tree.digest == tree.digest, "\(accident)")
                #expect(found.report.lastZxid == tree.lastProcessed, "\(accident)")
            } catch {
                #expect(error.lacksHistory, "\(accident): \(error)")
            }
        }
    }

    @Test(arguments: [[], [2], [5, 7], [3, 9], [12]] as [Set<Int>])
    func `no deleted, emptied or exchanged file loses a write unnoticed`(snapshots: Set<Int>) throws
    {
        let sample = try Disk(isOurs: true, snapshots: snapshots)
        #expect(try sample.recover().tree.digest == sample.tree.digest)
        let (logs, snapshotFiles) = (try sample.paths(.log), try sample.paths(.snapshot))
        let all = logs + snapshotFiles
        for choice in 1..<1 << all.count {
            let chosen = all.indices.filter { choice & (1 << $0) != 0 }.map { all[$0] }
            for isEmptied in [false, true] {
                let disk = try Disk(isOurs: true, snapshots: snapshots)
                for path in chosen {
                    disk.fileSystem.rearrange([path: nil])
                    if isEmptied { disk.fileSystem.install([], at: path) }
                }
                disk.expectWholeOrError("\(isEmptied ? "emptied" : "deleted") \(chosen)")
            }
        }
        for paths in [logs, snapshotFiles] {
            for one in paths {
                for other in paths where other < one {
                    let disk = try Disk(isOurs: true, snapshots: snapshots)
                    disk.fileSystem.rearrange([one: other, other: one])
                    disk.expectWholeOrError("exchanged \(one) and \(other)")
                }
            }
        }
    }

    @Test(arguments: [
        ("100000001", "between 0x0 and 0x100000004"),
        ("100000004", "between 0x100000003 and 0x200000001"),
        ("200000001", "between 0x100000006 and 0x400000001"),
    ])
    func `zxids and digests show a missing log of Apache ZooKeeper`(name: String, place: String)
        throws
    {
        let disk = try Disk(isOurs: false)
        #expect(disk.error == nil)
        try disk.fileSystem.remove("/data/version-2/log.\(name)")
        let error = try #require(disk.error)
        #expect(error.lacksHistory && error.message.contains(place), "\(error)")
    }

    @Test(arguments: ["200000001", "400000001"])
    func `the file that the error names lets the server start without the lost writes`(name: String)
        throws
    {
        let disk = try Disk(isOurs: true)
        try disk.fileSystem.remove("/data/version-2/log.\(name)")
        let advice = try #require(disk.error).advice
        let path = try #require(advice.split(separator: " ").last)
        disk.fileSystem.install([], at: String(path))
        let found = try disk.recover()
        #expect(found.report.acceptedLoss != nil)
        #expect(found.tree.nodeCount == disk.tree.nodeCount - 3)
        #expect(disk.error == nil)
    }

    @Test func `a learner gets no part of the log from which an epoch was deleted`() throws {
        let disk = try Disk(isOurs: true)
        let (start, end) = (Zxid(0x1_0000_0002), disk.tree.lastProcessed)
        func refusal() -> LogRange.Refusal? {
            do throws(LogRange.Refusal) {
                _ = try LogRange(
                    after: start, through: end, bytesMax: .max, in: disk.directories,
                    of: disk.fileSystem)
            } catch { return error }
            return nil
        }
        #expect(refusal() == nil)
        try disk.fileSystem.remove("/data/version-2/log.200000001")
        #expect(refusal() == .gap(after: Zxid(0x1_0000_0006)))
    }
}
