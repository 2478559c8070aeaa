// A purge: what it keeps, how that comes back, and when it expires.

import AviaryRecords
import Messages
import ServerHosts
import Specs
import Storage
import Testing

@testable import Ensembles

private let day: Int64 = 86_400_000

/// A home and a data directory for stopped ensembles with the name `orders`.
private final class Site {
    let path = "/tmp/aviary-purge-\(UInt64.random(in: 0 ... .max))"
    let files = POSIXFileSystem()
    var home: String { path + "/home" }
    var disk: String { path + "/disk" }
    var folder: EnsembleFolder { EnsembleFolder("orders", home: home) }
    var purged: [PurgedEnsemble] { PurgedEnsemble.all(in: home) }
    /// The content of the logs in the folder and on the disk.
    var logs: [String?] {
        [folder.path + "/1/data", disk].map { LauncherFile.firstLine($0 + "/version-2/log.1") }
    }

    deinit { try? FileTree.remove(path, in: files) }

    /// Makes an ensemble whose logs have this text; its second server uses the disk.
    @discardableResult
    func begin(_ text: String) throws -> ManagedEnsemble {
        var spec = EnsembleSpec.local(name: "orders", count: 2)
        spec.servers[1].dataDir = disk
        try folder.store.update { $0.spec = spec }
        let state = try folder.store.update { $0.identity = $0.randomIdentity() }
        for directory in [folder.path + "/1/data", disk] {
            try files.makeDirectory(directory + "/version-2")
            try LauncherFile.write(text, to: directory + "/version-2/log.1")
        }
        try DataIdentity(ensemble: state.identity, server: ServerID(2), directory: disk)
            .write(in: disk, of: files)
        return try ManagedEnsemble(folder)
    }

    @discardableResult
    func purge(_ ensemble: ManagedEnsemble, expires: Bool = true) throws -> PurgedEnsemble {
        try ensemble.purge(
            keeping: .init(at: day, expires: expires, wasRunning: false, hadService: false)
        ).kept
    }

    func undo(_ kept: PurgedEnsemble) throws {
        #expect(try kept.undo { try purge($0, expires: false) } == [])
    }

    func expire(at now: Int64) { PurgedEnsemble.expire(in: home, at: now) { _ in } }
}

@Test func `a purged ensemble is gone for commands, and comes back with its state`() throws {
    let site = Site()
    let before = try site.begin("old").state
    let kept = try site.purge(ManagedEnsemble(site.folder))
    #expect(kept.id == "orders-19700102-000000" && EnsembleHome(site.home).names == [])
    #expect(try site.files.list(site.disk) == ["aviary-purged-" + kept.id])
    let error = #expect(throws: LauncherError.self) { try EnsembleHome(site.home).find("orders") }
    #expect(error?.message.remedies == [Remedy(.purged, [kept.id, "--undo"])])
    try site.undo(kept)
    #expect(try site.logs == ["old", "old"] && site.folder.state == before)
    #expect(try site.purged.isEmpty && site.files.list(site.disk) == ["identity", "version-2"])
}

@Test func `an undo sets a newer ensemble aside, and that one never expires`() throws {
    let site = Site()
    let old = try site.purge(site.begin("old"))
    try site.begin("new")
    try site.undo(old)
    #expect(site.logs == ["old", "old"])
    site.expire(at: 1000 * day)
    try site.undo(try #require(site.purged.first))
    #expect(site.logs == ["new", "new"] && site.purged.count == 1)
}

@Test func `an undo changes nothing if other files have a place`() throws {
    let site = Site()
    let kept = try site.purge(site.begin("old"))
    try site.files.makeDirectory(site.disk + "/version-2")
    try LauncherFile.write("other", to: site.disk + "/version-2/log.1")
    let error = #expect(throws: LauncherError.self) { try site.undo(kept) }
    #expect(error?.description.contains(site.disk + "/version-2") == true)
    #expect(site.logs == [nil, "other"] && site.purged.map(\.terms) == [kept.terms])
}

@Test func `the files expire after seven days, and those of a newer ensemble stay`() throws {
    let site = Site()
    try site.purge(site.begin("old"))
    try site.begin("new")
    site.expire(at: 8 * day - 1)
    #expect(site.purged.count == 1)
    site.expire(at: 8 * day)
    #expect(try site.files.list(site.home + "/.purged") == [] && site.logs == ["new", "new"])
    #expect(try site.files.list(site.disk) == ["identity", "version-2"])
}

@Test func `an interrupted purge never expires, and the next command takes it back`() throws {
    let site = Site()
    let kept = try site.purge(site.begin("old"))
    PurgedEnsemble.undoInterrupted(of: site.folder) { _ in }
    #expect(site.logs == [nil, nil])
    // This is the state before the last step of a purge.
    try site.files.rename(kept.path + "/orders", to: site.folder.path)
    site.expire(at: 1000 * day)
    #expect(throws: LauncherError.self) { try kept.delete(at: day) }
    PurgedEnsemble.undoInterrupted(of: site.folder) { _ in }
    #expect(site.logs == ["old", "old"] && site.purged.isEmpty)
}

@Test func `a purge that cannot set files aside leaves all in their places`() throws {
    let site = Site()
    let ensemble = try site.begin("old")
    try LauncherFile.write("", to: site.home + "/.purged")
    let error = #expect(throws: LauncherError.self) { try site.purge(ensemble) }
    #expect(
        error?.message.remedies == [
            Remedy(.down, ["--ensemble", "orders", "--purge", "--no-undo"])
        ])
    #expect(site.logs == ["old", "old"] && !site.folder.store.isGone)
}

@Test func `a failed first start keeps the data of a server that its spec does not name`() throws {
    let site = Site()
    try site.folder.store.update { $0.spec = .local(name: "orders", count: 1) }
    let data = site.folder.path + "/4/data/version-2"
    try site.files.makeDirectory(data)
    try LauncherFile.write("only copy", to: data + "/log.1")
    try ManagedEnsemble(site.folder).forgetBeginning()
    #expect(try site.files.exists(data + "/log.1"))
}

@Test func `a removed server never takes the place of another one's files`() throws {
    let site = Site()
    try site.begin("first")
    try site.files.makeDirectory(site.folder.removedPath + "/1-a")
    try site.folder.store.putAside(server: 1, version: 10)
    try site.begin("second")
    try site.folder.store.putAside(server: 1, version: 10)
    let logs = try site.files.list(site.folder.removedPath).map {
        "\($0) \(LauncherFile.firstLine("\(site.folder.removedPath)/\($0)/data/version-2/log.1") ?? "")"
    }
    #expect(logs == ["1-a first", "1-a-2 second"])
}

@Test func `the note of a purged ensemble is not deleted while its folder is there`() throws {
    let site = Site()
    let kept = try site.purge(site.begin("old"))
    #expect(throws: LauncherError.self) { try kept.forget() }
    try site.undo(kept)
    #expect(site.logs == ["old", "old"])
}
