import AviaryRecords
import Simulation
import Storage
import Testing

/// An error of the disk is never read as an absent file, and a limit never cuts a file.
struct DiskErrorTests {
    /// A service manager restarts the server at once, so the page cache outlives the error.
    @Test(arguments: CrashTests.seeds)
    func `what a restart reads after an error survives a later loss of power`(seed: UInt64) throws {
        for point in 0..<(try CrashTests.changeCount()) {
            let place = "change \(point), seed \(seed)"
            let disk = try TestDisk()
            var model = CrashTests.Model()
            disk.fileSystem.fail(after: point, with: .error(.inputOutput))
            try? CrashTests.live(disk, &model)
            disk.fileSystem.cancelFault()
            try disk.directories.prepare(in: disk.fileSystem)
            let epochs = EpochFiles(disk.directories, in: disk.fileSystem)
            model.accepted.certain = try epochs.stored().accepted ?? .zero
            let last = try CrashTests.check(disk, model, place)
            model.history.removeLast(model.history.count - last)
            var log = disk.log()
            model.append(Int(seed % 2), dataSize: 99, to: &log)
            try log.commit()
            model.certain = model.history.count
            disk.fileSystem.crash(seed: seed &* 1_000_003 &+ UInt64(point))
            _ = try CrashTests.check(disk, model, place + ", after the loss of power")
        }
    }

    @Test func `a start fails at each listing that fails`() throws {
        var failures = 0
        while true {
            let disk = try TestDisk()
            try disk.writeSnapshot(.zero)
            try disk.writeLog(1...3)
            disk.fileSystem.listingsUntilError = failures
            do throws(StorageError) {
                let place = try IdentityCheck.Place(lookingAt: "/data", in: disk.fileSystem)
                try disk.directories.prepare(in: disk.fileSystem)
                let (_, report) = try disk.recover()
                #expect(place.hasHistory && report.lastZxid == Zxid(3))
                #expect(disk.fileSystem.listingsUntilError != nil, "an error was passed over")
                break
            } catch { #expect(error.code == .inputOutput) }
            failures += 1
        }
        #expect(failures >= 4)
    }

    @Test(arguments: [(17, "17 bytes"), (4096, "4 KiB"), (1 << 20, "1 MiB")])
    func `a small file is read whole or refused`(sizeMax: Int, limit: String) throws {
        let files = SimulatedFileSystem()
        files.install([UInt8](repeating: 1, count: sizeMax), at: "/fits")
        files.install([UInt8](repeating: 1, count: sizeMax + 1), at: "/large")
        #expect(try NamedFile.read("/fits", in: files, sizeMax: sizeMax)?.count == sizeMax)
        let error = #expect(throws: StorageError.self) {
            try NamedFile.read("/large", in: files, sizeMax: sizeMax)
        }
        #expect(error?.code == .refused && error?.message == "is larger than \(limit)")
    }
}
