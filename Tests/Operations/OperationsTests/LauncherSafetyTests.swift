// Several launchers at once, and removed ensembles. No launcher deletes what another one needs, and
// no removed ensemble comes back empty.

import Dispatch
import Foundation
import Messages
import Storage
import Synchronization
import SystemCalls
import Testing

@testable import EnsembleDoctor
@testable import Ensembles
@testable import ServerHosts
@testable import ServerProbes
@testable import Specs

/// Runs a test with an ensemble of three servers that was never started; its home is deleted
/// afterwards.
private func withFolder(_ body: (EnsembleFolder) throws -> Void) throws {
    let path = NSTemporaryDirectory() + "aviary-safety-\(UInt64.random(in: 0 ... .max))"
    defer { try? FileManager.default.removeItem(atPath: path) }
    let folder = EnsembleHome(path).folder("one")
    try folder.store.update { $0.spec = EnsembleSpec.local(name: "one", count: 3) }
    try body(folder)
}

private func mode(_ path: String) throws -> Int {
    let all = try FileManager.default.attributesOfItem(atPath: path)
    return try #require(all[.posixPermissions] as? NSNumber).intValue
}

@Test func `several launchers can write one file at the same time`() throws {
    try withFolder { folder throws in
        let failures = Mutex<[String]>([])
        DispatchQueue.concurrentPerform(iterations: 8) { number in
            for _ in 0..<25 {
                do { try LauncherFile.write("\(number)\n", to: folder.path + "/spec") } catch {
                    failures.withLock { $0.append("\(error)") }
                }
            }
        }
        #expect(failures.withLock { $0 } == [])
        #expect(
            try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted() == [
                "launcher", "spec", "state.json", "state.lock",
            ])
    }
}

@Test func `only the owner can read the launcher's files`() throws {
    try withFolder { folder throws in
        #expect(try mode(folder.path) == 0o700)
        #expect(try mode(folder.path + "/launcher") == 0o600)
        try folder.store.update { $0.credential = .random() }
        #expect(try mode(folder.credentialPath) == 0o600)
        try folder.store.update { $0.identity = $0.randomIdentity() }
        let spec = try #require(try folder.state.spec)
        let server = ServerFolder(
            spec.servers[0], of: spec, in: folder.path, given: try folder.state.given(of: spec))
        try server.write(in: server.fileSystem)
        #expect(try mode(server.configurationPath) == 0o600)
    }
}

@Test func `everyone can read a requested file unless it contains a credential`() throws {
    try withFolder { folder throws in
        let file = folder.path + "/asked"
        try LauncherFile.write("tickTime: 2000\n# no password\n", asked: file)
        #expect(try mode(file) == 0o644)
        try LauncherFile.write("ssl.keyStore.password: x\n", asked: file)
        #expect(try mode(file) == 0o600)
    }
}

@Test func `during a change, other verbs fail and name the process that runs it`() throws {
    try withFolder { folder throws in
        let lock = try ChangeLock(folder)
        let error = #expect(throws: LauncherError.self) {
            try ChangeLock.holding(folder, for: "down") {}
        }
        #expect(error?.description.contains("process \(getpid()) is changing one") == true)
        #expect(error?.description.contains("kill \(getpid())") == true)
        lock.release()
    }
    try withFolder { folder throws in
        try ChangeLock.holding(folder, for: "down") {}
        try ChangeLock.holding(folder, for: "start") {}
        #expect(try !ManagedEnsemble(folder).isChangingHere)
    }
}

@Test func `a verb waits while another one briefly holds the lock`() throws {
    try withFolder { folder throws in
        let begun = MonotonicClock.seconds()
        let entered = DispatchSemaphore(value: 0)
        DispatchQueue.global().async {
            try? ChangeLock.holding(folder, for: "start") {
                entered.signal()
                MonotonicClock.sleep(milliseconds: 600)
            }
        }
        entered.wait()
        try ChangeLock.holding(folder, for: "down") {
            #expect(MonotonicClock.seconds() - begun > 0.5)
        }
    }
}

@Test func `a verb that has waited for the lock sees what the other one has changed`() throws {
    try withFolder { folder throws in
        var spec = try #require(try folder.state.spec)
        var ensemble = try ManagedEnsemble(spec, in: folder, binary: "/usr/bin/true")
        spec.servers[0].id += 3
        try folder.store.update { $0.spec = spec }
        let ids = try ensemble.exclusively(for: "down") { $0.servers.map(\.server.id) }
        #expect(Set(ids) == [2, 3, 4] && Set(ensemble.spec.servers.map(\.id)) == Set(ids))
    }
}

@Test func `no server starts in the folder of a purged ensemble`() throws {
    try withFolder { folder throws in
        let spec = try #require(try folder.state.spec)
        var ensemble = try ManagedEnsemble(spec, in: folder, binary: "/usr/bin/true")
        #expect(try ensemble.purge() == [])
        #expect(folder.store.isGone)
        let error = #expect(throws: LauncherError.self) { try ensemble.start(1) }
        #expect(error?.description.contains("removed by another command") == true)
        #expect(throws: LauncherError.self) { try ChangeLock.holding(folder, for: "start") {} }
        #expect(try !POSIXFileSystem().exists(folder.path))
    }
}

@Test func `an ensemble that could not begin leaves no folder`() throws {
    try withFolder { folder throws in
        let other = EnsembleFolder("two", home: String(folder.path.dropLast("/one".count)))
        struct Refused: Error {}
        #expect(throws: Refused.self) {
            try ChangeLock.beginning(other, for: "up") { throw Refused() }
        }
        #expect(try !POSIXFileSystem().exists(other.path))
    }
}

@Test func `signals are sent to other platforms by name`() {
    for signal in [Signal.terminate, .kill, .stop, .resume, .probe] {
        #expect(signal.name.flatMap { Signal(name: $0) } == signal)
    }
    #expect(Signal(name: "19") == nil)
}

@Test func `an unreachable host causes only one finding, without a repair`() {
    var lost = ServerFacts(id: 2, directory: "/nowhere/2")
    lost.isRunning = false
    lost.hasConfiguration = false
    lost.myID = .missing
    lost.unreachable = "zk2: no answer"
    var facts = DoctorFacts(
        ensemble: "one", wanted: members([1, 2, 3]),
        servers: [
            ServerFacts(id: 1, directory: "/x/1"), lost, ServerFacts(id: 3, directory: "/x/3"),
        ])
    facts.committed = members([1, 2, 3])
    let about = Doctor.examine(facts).filter { $0.server == 2 }
    #expect(about.map(\.code) == ["host-unreachable"])
    #expect(about.allSatisfy { $0.repair == nil })
}
