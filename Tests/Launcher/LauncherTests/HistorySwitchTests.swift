// A restore or a recovery that is interrupted while it gives the servers another history.

import AviaryRecords
import ServerHosts
import Specs
import Storage
import Testing

@testable import Ensembles

/// A file system on which a change fails.
private final class FailingFiles: FileSystem, TreeRemover, @unchecked Sendable {
    private let files = POSIXFileSystem()
    private let isDead: Bool
    private var left: Int

    /// Lets `count` changes succeed.
    ///
    /// The next one fails. If the program `isDead`, all others fail, too.
    init(after count: Int, isDead: Bool) { (left, self.isDead) = (count, isDead) }

    private func change(_ path: String) throws(StorageError) {
        left -= 1
        guard left == -1 || left < 0 && isDead else { return }
        throw StorageError(.noSpace, "cannot be changed", path: path)
    }

    /// Whether the change that fails was tried.
    var hasFailed: Bool { left < 0 }

    func list(_ directory: String) throws(StorageError) -> [String] { try files.list(directory) }
    func exists(_ path: String) throws(StorageError) -> Bool { try files.exists(path) }
    func size(of path: String) throws(StorageError) -> Int64 { try files.size(of: path) }
    func open(_ path: String, _ mode: OpenMode) throws(StorageError) -> any FileHandle {
        if mode != .read { try change(path) }
        return try files.open(path, mode)
    }
    func rename(_ path: String, to newPath: String) throws(StorageError) {
        try change(path)
        try files.rename(path, to: newPath)
    }
    func remove(_ path: String) throws(StorageError) {
        try change(path)
        try files.remove(path)
    }
    func removeTree(_ path: String) throws(StorageError) {
        try change(path)
        try FileTree.remove(path, in: files)
    }
    func makeDirectory(_ path: String) throws(StorageError) {
        if try files.exists(path) { return }
        try change(path)
        try files.makeDirectory(path)
    }
    func syncDirectory(_ path: String) throws(StorageError) {
        try change(path)
        try files.syncDirectory(path)
    }
    func freeSpace(at path: String) throws(StorageError) -> Int64 { .max }
}

extension RestoreSteps {
    fileprivate var isOpen: Bool { get throws { try store.read().hasOpenRestore } }
}

/// Three stopped servers with a history.
///
/// The last one has a directory of its own for logs.
private struct StoppedServers {
    let home = "/tmp/aviary-restore-\(UInt64.random(in: 0 ... .max))"
    let files = POSIXFileSystem()
    private let directories = [["1"], ["2"], ["3", "3-log"]]

    init() throws {
        try change(in: files).store.update { $0.spec = .local(name: "own", count: 3) }
        for directory in directories.joined() { try write("old", "\(home)/\(directory)/version-2") }
    }

    func write(
        _ text: String, _ directory: String, in files: any FileSystem = POSIXFileSystem()
    ) throws {
        try files.makeDirectory(directory)
        try AtomicFile.write(Array(text.utf8), to: directory + "/history", in: files)
    }

    func switches(
        _ reason: HistorySwitch.Reason, in files: any FileSystem, of ids: [Int] = [1, 2, 3]
    ) -> [HistorySwitch] {
        ids.map { id in
            HistorySwitch(
                reason: reason, server: id,
                directories: directories[id - 1].map { "\(home)/\($0)" }, fileSystem: files)
        }
    }

    /// Returns the restore of these servers, or of all.
    func change(in files: any FileSystem, of ids: [Int] = [1, 2, 3]) -> RestoreSteps {
        RestoreSteps(
            switches: switches(.restore, in: files, of: ids),
            store: StateStore(EnsembleFolder("own", home: home), in: files))
    }

    func prepare(_ switches: [HistorySwitch]) throws {
        try HistorySwitch.prepare(switches) { directories, files in
            try write("new", directories.snapshots, in: files)
            try write("new", directories.logs, in: files)
            try EpochFiles(directories, in: files).writeCurrent(Epoch(1005))
        }
    }

    func begin(_ change: RestoreSteps) throws {
        try prepare(change.switches)
        try change.begin(keepingFormerAs: "before")
    }

    func restore(in files: any FileSystem) throws {
        let change = change(in: files)
        try begin(change)
        try change.complete()
        try change.end()
    }

    /// The histories from which servers would start.
    ///
    /// None starts from a log alone.
    func histories() throws -> Set<String> {
        var found: Set<String> = []
        for names in directories {
            let all = try names.map { try history("\($0)/version-2") }
            if all.first != "none" { found.formUnion(all) }
        }
        return found.subtracting(["none"])
    }

    func history(_ directory: String) throws -> String {
        let bytes = try AtomicFile.read("\(home)/\(directory)/history", in: files)
        return bytes.map { String(decoding: $0, as: UTF8.self) } ?? "none"
    }

    func names() throws -> Set<String> {
        Set(try directories.joined().flatMap { try files.list("\(home)/\($0)") })
    }
}

@Test(arguments: [true, false])
func `an interrupted restore never leaves servers with different histories`(isDead: Bool) throws {
    var results: Set<String> = []
    for count in 0... {
        let servers = try StoppedServers()
        defer { try? FileTree.remove(servers.home, in: servers.files) }
        let failing = FailingFiles(after: count, isDead: isDead)
        do { try servers.restore(in: failing) } catch { #expect(error is StorageError) }
        let left = try servers.histories()
        #expect(left.count <= 1, "\(left) after \(count) changes")
        let next = servers.change(in: servers.files)
        let isOpen = try next.isOpen
        // What every start does.
        try next.complete()
        if isOpen { try next.end() }
        let result = try servers.histories()
        #expect(result.count == 1 && (!isOpen || result == ["new"]), "\(result) after \(count)")
        results.formUnion(result)
        if result == ["new"] {
            #expect(try servers.history("3-log/before") == "old")
            #expect(try servers.history("1/before") == "old")
        }
        let names = try servers.names().subtracting(["version-2", "before"])
        // What a dead program has prepared stays until the next restore.
        let isClean = isOpen || !failing.hasFailed || !isDead && result == ["old"]
        if isClean { #expect(names.isEmpty, "\(names) after \(count)") }
        guard failing.hasFailed else { break }
    }
    #expect(results == ["old", "new"])
}

@Test func `a server without the rest of its data does not start with the former one`() throws {
    let servers = try StoppedServers()
    defer { try? FileTree.remove(servers.home, in: servers.files) }
    let change = servers.change(in: servers.files)
    try change.begin(keepingFormerAs: "before")
    let error = #expect(throws: StorageError.self) { try change.complete() }
    #expect(error?.path == servers.home + "/1/restoring")
    // The same restore again replaces all that is there.
    try servers.restore(in: servers.files)
    #expect(try servers.histories() == ["new"] && !change.isOpen)
}

/// A restore that has not reached server 3, whose host does not answer.
private func restoreWithoutServer3() throws -> StoppedServers {
    let servers = try StoppedServers()
    let reached = servers.change(in: servers.files, of: [1, 2])
    try servers.begin(servers.change(in: servers.files))
    try reached.complete()
    #expect(try reached.isOpen && servers.history("2/version-2") == "new")
    return servers
}

@Test func `a server that has its restored data can get an empty disk later`() throws {
    let servers = try restoreWithoutServer3()
    defer { try? FileTree.remove(servers.home, in: servers.files) }
    try FileTree.remove(servers.home + "/2", in: servers.files)
    try servers.write("later", servers.home + "/2/version-2")
    try servers.change(in: servers.files, of: [1, 2]).complete()
    #expect(try servers.history("2/version-2") == "later")
    let all = servers.change(in: servers.files)
    #expect(try all.waiting == [3])
    try all.complete()
    #expect(try !all.isOpen && servers.history("2/version-2") == "later")
    #expect(try servers.history("3/version-2") == "new" && servers.history("3/before") == "old")
}

@Test(arguments: [true, false])
func `a server that the others have brought up to date keeps that data`(isEmptied: Bool) throws {
    let servers = try restoreWithoutServer3()
    defer { try? FileTree.remove(servers.home, in: servers.files) }
    // Its host came back and started it.
    if isEmptied { try FileTree.remove(servers.home + "/3", in: servers.files) }
    try servers.write("later", servers.home + "/3/version-2")
    try EpochFiles(DataDirectories(data: servers.home + "/3"), in: servers.files)
        .writeCurrent(Epoch(1006))
    let all = servers.change(in: servers.files)
    #expect(try all.waiting.isEmpty)
    try all.complete()
    #expect(try !all.isOpen && servers.history("3/version-2") == "later")
    #expect(try !servers.names().contains("restoring"))
}

@Test func `a server whose epoch cannot be read does not lose its later data`() throws {
    let servers = try restoreWithoutServer3()
    defer { try? FileTree.remove(servers.home, in: servers.files) }
    try servers.write("later", servers.home + "/3/version-2")
    // Even root cannot read a folder as a file.
    try servers.files.makeDirectory(servers.home + "/3/version-2/currentEpoch/inner")
    #expect(throws: StorageError.self) { try servers.change(in: servers.files).complete() }
    #expect(try servers.history("3/version-2") == "later")
}

@Test func `the mark of an earlier release names all servers, and blocks no start`() throws {
    let servers = try restoreWithoutServer3()
    defer { try? FileTree.remove(servers.home, in: servers.files) }
    try AtomicFile.write(
        Array("before 1 2 3\n".utf8), to: servers.home + "/own/restoring", in: servers.files)
    let reached = servers.change(in: servers.files, of: [1, 2])
    // Server 2 got an empty disk, and then the data of the others.
    try FileTree.remove(servers.home + "/2", in: servers.files)
    try servers.write("later", servers.home + "/2/version-2")
    #expect(throws: StorageError.self) { try reached.complete() }
    for id in 1...2 {
        try EpochFiles(DataDirectories(data: "\(servers.home)/\(id)"), in: servers.files)
            .writeCurrent(Epoch(1006))
    }
    try reached.complete()
    #expect(try servers.history("2/version-2") == "later")
    try servers.change(in: servers.files).complete()
    #expect(try servers.history("3/version-2") == "new")
}

@Test(arguments: [true, false])
func `an interrupted recovery leaves a server one whole history`(isDead: Bool) throws {
    var results: Set<String> = []
    for count in 0... {
        let servers = try StoppedServers()
        defer { try? FileTree.remove(servers.home, in: servers.files) }
        let failing = FailingFiles(after: count, isDead: isDead)
        do {
            let switches = servers.switches(.recovery, in: failing, of: [3])
            try servers.prepare(switches)
            try switches[0].complete(as: "next")
        } catch { #expect(error is StorageError) }
        let (data, log) = (
            try servers.history("3/version-2"), try servers.history("3-log/version-2")
        )
        #expect(data == "none" || data == log, "\(data) and \(log) after \(count) changes")
        // What the next attempt does before it reads the disk.
        try servers.switches(.recovery, in: servers.files, of: [3])[0].settle()
        let result = try servers.history("3/version-2")
        results.insert(result)
        for directory in ["3", "3-log"] {
            #expect(try servers.history("\(directory)/version-2") == result, "after \(count)")
            guard result == "new" else { continue }
            #expect(try servers.history("\(directory)/before-recovery-1") == "old")
            let owner = try DataIdentity.read(in: "\(servers.home)/\(directory)", of: servers.files)
            #expect(owner?.ensemble == "next")
        }
        guard failing.hasFailed else { break }
    }
    #expect(results == ["old", "new"])
}

/// The renames of a recovery in earlier releases, in their order.
private let earlierRenames = [
    ("3-log/version-2", "3-log/replaced-by-recovery"),
    ("3-log/recovering/version-2", "3-log/version-2"),
    ("3/version-2", "3/replaced-by-recovery"),
    ("3/recovering/version-2", "3/version-2"),
    ("3/replaced-by-recovery", "3/before-recovery-1"),
]

@Test(arguments: 0...earlierRenames.count)
func `the interrupted recovery of an earlier release leaves no mixture`(count: Int) throws {
    let servers = try StoppedServers()
    defer { try? FileTree.remove(servers.home, in: servers.files) }
    let switches = servers.switches(.recovery, in: servers.files, of: [3])
    try servers.prepare(switches)
    for (from, to) in earlierRenames.prefix(count) {
        try servers.files.rename("\(servers.home)/\(from)", to: "\(servers.home)/\(to)")
    }
    try switches[0].settle()
    for directory in ["3", "3-log"] {
        #expect(try servers.history("\(directory)/version-2") == (count == 0 ? "old" : "new"))
        guard count > 0 else { continue }
        #expect(try servers.history("\(directory)/before-recovery-1") == "old")
    }
    #expect(try !servers.names().contains("replaced-by-recovery"))
}
