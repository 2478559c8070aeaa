// The ensemble that a command means if it names none.

import AviaryRecords
import Foundation
import Messages
import Testing

@testable import Ensembles
@testable import Specs

/// Runs a test in a home of its own, which is deleted afterwards.
private func withHome(_ names: [String], _ body: (EnsembleHome) throws -> Void) throws {
    let path = NSTemporaryDirectory() + "aviary-home-\(UInt64.random(in: 0 ... .max))"
    defer { try? FileManager.default.removeItem(atPath: path) }
    let home = EnsembleHome(path)
    for name in names {
        try home.folder(name).store.update { $0.spec = EnsembleSpec.local(name: name, count: 3) }
    }
    try body(home)
}

@Test func `a command means the named ensemble, else the default, else the only one`() throws {
    try withHome(["one"]) { home throws in
        #expect(try home.find(nil).name == "one")
    }
    try withHome(["one", "two"]) { home throws in
        #expect(throws: LauncherError.self) { try home.find(nil) }
        try home.use("two")
        #expect(home.current == "two")
        #expect(try home.find(nil).name == "two")
        #expect(try home.find("one").name == "one")
        try home.folder("two").store.purge()
        #expect(home.current == nil)
        #expect(try home.find(nil).name == "one")
    }
}

@Test func `without a name, the error lists the ensembles and the command to type`() throws {
    try withHome([]) { home throws in
        let error = #expect(throws: LauncherError.self) { try home.find(nil) }
        #expect(error?.description.contains("aviary up") == true)
        #expect(error?.code == .unreachable)
    }
    try withHome(["orders", "users"]) { home throws in
        let several = #expect(throws: LauncherError.self) { try home.find(nil) }
        #expect(several?.description.contains("orders, users") == true)
        #expect(several?.description.contains("--ensemble NAME") == true)
        #expect(several?.code == .misused)
        let unknown = #expect(throws: LauncherError.self) { try home.find("order") }
        #expect(unknown?.description.contains("Did you mean orders?") == true)
    }
}

@Test func `the launcher reads back exactly what it has saved`() throws {
    try withHome([]) { home throws in
        var spec = EnsembleSpec.local(name: "kept", count: 2)
        spec.config = [ConfigEntry(key: "tickTime", value: "1000")]
        spec.servers[0].ports.secureClient = 2281
        spec.servers[1].ports.metrics = 7001
        spec.servers[1].dataDir = "/a place/data"
        spec.servers[1].group = 2
        spec.servers[1].weight = 3
        for place in spec.servers.indices { spec.servers[place].arePortsChosen = true }
        try home.folder("kept").store.update { $0.spec = spec }
        #expect(try home.folder("kept").state.spec == spec)
    }
}
