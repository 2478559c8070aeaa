// The commands that get the stream of a backup, as real processes.

import AviaryJute
import AviaryRecords
import DataHistory
import ServerHosts
import ServerProbes
import Storage
import SystemCalls
import Testing

@testable import Backups

#if canImport(Darwin)
    import Darwin
#else
    import Glibc
#endif

/// A backup with a snapshot that is larger than a pipe holds, and a log after it.
private final class StreamedDisk {
    let path = "/tmp/aviary-stream-test-\(UInt64.random(in: 0 ... .max))"
    let fileSystem = POSIXFileSystem()

    init() throws {
        // The program ignores it, too: a command may end before it has read everything.
        signal(SIGPIPE, SIG_IGN)
        let part = BackupFolder.place(1, in: path)
        try fileSystem.makeDirectory(part + "/version-2")
        var writer = try SnapshotFileWriter(Zxid(1), in: part + "/version-2", of: fileSystem)
        try writer.append(
            SnapshotItem.encodeBody([
                .znode("", data: Array(repeating: 7, count: 200_000), aclIndex: -1, StatPersisted())
            ]))
        _ = try writer.finish(SnapshotTrailer(digest: nil, lastZxid: Zxid(1)))
        try AtomicFile.write(
            Array(BackupFolder.Beginning(time: 1000, zxid: Zxid(1)).text.utf8),
            to: BackupFolder.sinceFile(of: part), in: fileSystem)
    }

    deinit { try? FileTree.remove(path, in: fileSystem) }

    func content(_ name: String) -> [UInt8] {
        (try? AtomicFile.read("\(path)/\(name)", in: fileSystem)) ?? nil ?? []
    }

    /// Waits until a condition is true; returns false after half a minute.
    func wait(until isMet: () -> Bool) -> Bool {
        let end = MonotonicClock.seconds() + 30
        while !isMet() {
            guard MonotonicClock.seconds() < end else { return false }
            MonotonicClock.sleep(milliseconds: 10)
        }
        return true
    }
}

@Test func `a command gets the whole stream, and then its end`() throws {
    let disk = try StreamedDisk()
    let run = StreamRun("cat >\(disk.path)/out", of: disk.path) { _ in }
    #expect(disk.wait { disk.content("out").count > 200_000 })
    #expect(run.position?.zxid == Zxid(1))
    run.stop()
    #expect(disk.wait { run.isOver } && run.failure == nil)
    let tar = disk.content("out")
    #expect(tar.count % TarHeader.blockSize == 0 && tar.suffix(1024).allSatisfy { $0 == 0 })
}

@Test func `a command that fails starts again with a new stream`() throws {
    let disk = try StreamedDisk()
    let folder = disk.path
    let command =
        "if [ -e \(folder)/first ]; then cat >\(folder)/second; "
        + "else head -c 9 >\(folder)/first; exit 3; fi"
    let run = StreamRun(command, of: folder) { _ in }
    #expect(disk.wait { run.complaint?.contains("exit status 3") ?? false })
    #expect(disk.wait { disk.content("second").count > 200_000 && run.complaint == nil })
    #expect(disk.content("first") == Array("history-1".utf8))
    #expect(disk.content("second").starts(with: Array("history-1/since".utf8)))
    run.stop()
    #expect(disk.wait { run.isOver })
}

@Test func `a command that reads nothing blocks nothing, and can be ended`() {
    guard var command = StreamCommand("exec sleep 30", adding: []) else {
        Issue.record("the command cannot be started")
        return
    }
    let bytes = [UInt8](repeating: 1, count: 1 << 20)
    let (first, second) = (command.write(bytes[...]), command.write(bytes[...]))
    #expect((1..<bytes.count).contains(first ?? 0) && second == 0)
    let ending = command.end(seconds: 0)
    #expect(ending == .killed(signal: 15))
}
