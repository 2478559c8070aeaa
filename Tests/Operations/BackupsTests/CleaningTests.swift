// What `aviary clean` deletes on a full disk, and what it only names.

import Ensembles
import ServerHosts
import Storage
import Testing

/// Real files on a disk that has no room, whatever is deleted.
private final class FullFileSystem: FileSystem {
    private let real = POSIXFileSystem()

    func list(_ directory: String) throws(StorageError) -> [String] { try real.list(directory) }
    func exists(_ path: String) throws(StorageError) -> Bool { try real.exists(path) }
    func size(of path: String) throws(StorageError) -> Int64 { try real.size(of: path) }
    func remove(_ path: String) throws(StorageError) { try real.remove(path) }
    func syncDirectory(_ path: String) {}
    func freeSpace(at path: String) -> Int64 { 0 }

    func open(_ path: String, _ mode: OpenMode) throws(StorageError) -> any FileHandle {
        guard mode == .read else { throw full(path) }
        return try real.open(path, mode)
    }
    func rename(_ path: String, to newPath: String) throws(StorageError) { throw full(path) }
    func makeDirectory(_ path: String) throws(StorageError) { throw full(path) }

    private func full(_ path: String) -> StorageError { StorageError(.noSpace, "", path: path) }
}

@Test func `a full disk keeps the newest data and all that was set aside`() throws {
    let disk = BackupDisk()
    let data = disk.path + "/history-1"
    for first in [Int64(0), 10, 20] {
        try disk.snapshot(1, first)
        try disk.log(1, first + 1...first + 10)
    }
    let folders = ["/before-restore-1", "/version-2/differing-1", "/version-2/diverged-1"]
    for (index, folder) in folders.enumerated() {
        try disk.fileSystem.makeDirectory(data + folder)
        let text = String(repeating: "x", count: 300 - index * 100)
        try LauncherFile.write(text, to: data + folder + "/log.1")
    }
    let done = try DiskCleaning(data: data, dataLog: nil, in: FullFileSystem())
    let left = try disk.fileSystem.list(disk.directory(1))
    #expect(left == ["differing-1", "diverged-1", "log.15", "snapshot.14"])
    #expect(!done.hasRoom && done.kept.map(\.path) == folders.map { data + $0 })
    #expect(done.kept.map(\.bytes) == [300, 200, 100])
}
