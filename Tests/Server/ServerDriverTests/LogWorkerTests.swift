import AviaryRecords
import NIOConcurrencyHelpers
import NIOPosix
import Simulation
import Testing

@testable import ServerDriver
@testable import Storage

/// The thread that writes the log, with a simulated disk.
struct LogWorkerTests {
    private let fileSystem = SimulatedFileSystem()
    private let directories = DataDirectories(data: "/data", dataLog: "/log")
    private let pool = NIOThreadPool(numberOfThreads: 1)
    /// The reports in their order: the last transaction, or nil for a failure.
    private let reports = NIOLockedValueBox<[(generation: Int, zxid: Zxid?)]>([])

    private func worker() throws -> LogWorker {
        try directories.prepare(in: fileSystem)
        pool.start()
        return LogWorker(TransactionLog(in: directories.logs, of: fileSystem), pool: pool) {
            [reports] generation, result in
            reports.withLockedValue { $0.append((generation, try? result.get().zxid)) }
        }
    }

    private func entry(_ number: Int64) -> LogEntry {
        let transaction = Transaction(
            header: TransactionHeader(
                session: SessionID(1), cxid: Xid(1), zxid: Zxid(number), time: 0, type: .error),
            body: .error(.noNode), digest: nil)
        return LogEntry(zxid: Zxid(number), bytes: transaction.encoded)
    }

    @Test func `durable entries are reported once, in order and completely`() throws {
        let worker = try worker()
        for number in 1...500 as ClosedRange<Int64> { worker.append([entry(number)]) }
        try worker.flush()
        let zxids = reports.withLockedValue { $0.compactMap(\.zxid) }
        #expect(
            zxids.last == Zxid(500) && zxids == zxids.sorted() && Set(zxids).count == zxids.count)
        // A power failure loses none of them.
        let names = try fileSystem.list(directories.logs)
        #expect(names == ["log.1"])
        worker.close()
        try pool.syncShutdownGracefully()
    }

    @Test func `the next entry after a roll goes to a new file`() throws {
        let worker = try worker()
        worker.append([entry(1), entry(2)])
        worker.roll()
        try worker.flush()
        worker.append([entry(3)])
        try worker.reset()
        #expect(try fileSystem.list(directories.logs) == ["log.1", "log.3"])
        worker.close()
        try pool.syncShutdownGracefully()
    }

    @Test func `entries for which no thread is woken are written by the caller`() throws {
        let worker = try worker()
        #expect(worker.writeHere() == nil)
        for number in 1...300 as ClosedRange<Int64> {
            worker.append([entry(number)], isHeld: true)
            // The thread has them if it runs, because the file gets more space.
            let sync = try worker.writeHere()?.get()
            #expect(sync == nil || sync?.zxid == Zxid(number) && sync?.entryCount == 1)
        }
        // Those that nothing has written yet are not forgotten.
        worker.append([entry(301)], isHeld: true)
        try worker.flush()
        var log = try LogFileReader(DataFile(.log, Zxid(1), in: directories.logs), in: fileSystem)
        for number in 1...301 as ClosedRange<Int64> {
            guard case .record(let record) = try log.next() else {
                Issue.record("no record \(number)")
                break
            }
            #expect(record.zxid == Zxid(number))
        }
        fileSystem.fail(after: 0, with: .error(.damaged))
        worker.append([entry(302)], isHeld: true)
        #expect(throws: StorageError.self) { try worker.writeHere()?.get() }
        worker.append([entry(303)], isHeld: true)
        #expect(worker.writeHere() == nil)
        #expect(throws: StorageError.self) { try worker.flush() }
        worker.close()
        try pool.syncShutdownGracefully()
    }

    @Test func `a disk failure is reported, and no later entry is acknowledged`() throws {
        let worker = try worker()
        worker.append([entry(1)])
        try worker.flush()
        fileSystem.fail(after: 0, with: .error(.damaged))
        worker.append([entry(2)])
        #expect(throws: StorageError.self) { try worker.flush() }
        worker.append([entry(3)])
        #expect(throws: StorageError.self) { try worker.flush() }
        #expect(reports.withLockedValue { $0.map(\.zxid) } == [Zxid(1), nil])
        #expect(reports.withLockedValue { $0.map(\.generation) } == [0, 1])
        worker.close()
        try pool.syncShutdownGracefully()
    }
}
