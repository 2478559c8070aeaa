// A new ensemble takes over the folder of another one's backup.

import AviaryRecords
import DataHistory
import Ensembles
import ServerHosts
import Storage
import SystemCalls
import Testing

@testable import Backups

struct HandoverTests {
    private let disk = BackupDisk()

    private func prepare(owner: String?) throws {
        for part in [1, 2] { try disk.snapshot(part, Int64(part)) }
        try disk.fileSystem.makeDirectory(disk.path + "/observer")
        try LauncherFile.write("{}", to: disk.path + "/record.json")
        guard let owner else { return }
        try LauncherFile.write(owner + "\n", to: disk.path + "/" + BackupFolder.ensembleFile)
    }

    private var handover: BackupHandover? {
        BackupHandover(disk.path, to: ["former", "new"], in: EnsembleHome(disk.path + "/no-home"))
    }

    private func names(_ folder: String = "") throws -> [String] {
        try disk.fileSystem.list(disk.path + folder)
    }

    @Test(arguments: ["new", "former"])
    func `an ensemble continues its own backup`(owner: String) throws {
        #expect(handover == nil)
        try prepare(owner: owner)
        #expect(handover == nil)
    }

    @Test func `a backup stays in its place if its owner cannot be read`() throws {
        try prepare(owner: nil)
        // Even root cannot read a folder as a file.
        try disk.fileSystem.makeDirectory("\(disk.path)/\(BackupFolder.ensembleFile)/inner")
        let before = try names()
        #expect(throws: StorageError.self) { try handover?.perform() }
        #expect(try names() == before)
    }

    @Test func `a part whose beginning cannot be read is an error, and no part without one`() throws
    {
        try prepare(owner: "new")
        let since = BackupFolder.sinceFile(of: BackupFolder.place(2, in: disk.path))
        try disk.fileSystem.makeDirectory(since + "/inner")
        #expect(throws: StorageError.self) { try BackupFolder(disk.path, in: disk.fileSystem) }
    }

    @Test(arguments: [("old", "earlier-old"), (nil, "earlier-unnamed"), ("../x", "earlier-..-x")])
    func `the whole backup moves, and files of the user stay`(owner: String?, name: String) throws {
        try prepare(owner: owner)
        try LauncherFile.write("", to: disk.path + "/notes")
        _ = try #require(handover).perform()
        #expect(try names() == [name, "notes"] && handover == nil)
        #expect(try names("/" + name) == ["history-1", "history-2", "observer", "record.json"])
    }

    @Test func `a second backup of one ensemble does not replace the first`() throws {
        for _ in 1...2 {
            try prepare(owner: "old")
            _ = try #require(handover).perform()
        }
        #expect(try names() == ["earlier-old", "earlier-old-2"])
    }

    @Test func `an interrupted handover is completed`() throws {
        try prepare(owner: "old")
        try SetAside.move(
            disk.path + "/history-1", into: disk.path + "/earlier-old", as: "history-1",
            in: disk.fileSystem)
        _ = try #require(handover).perform()
        #expect(try names() == ["earlier-old"] && names("/earlier-old").count == 4)
    }

    @Test func `a backup that has the lock keeps its folder`() throws {
        try prepare(owner: "old")
        let (running, handover) = (try BackupFiles(at: disk.path), try #require(handover))
        #expect(throws: (any Error).self) { try handover.perform() }
        #expect(EarlierBackups.all(in: running.path).isEmpty)
    }
}

@Test func `a temporary folder goes only for a history that continues it`() {
    func includes(_ ensemble: String, _ zxid: Int64) -> Bool {
        TemporaryBackup.Reach(ensemble: ensemble, zxid: Zxid(zxid))
            .includes(.init(ensemble: "a", zxid: Zxid(1 << 32 | 5)))
    }
    #expect(includes("a", 1 << 32 | 5) && includes("a", 3 << 32))
    #expect(!includes("a", 1 << 32 | 4) && !includes("b", 3 << 32) && !includes("a", 1001 << 32))
}
