// A recovery that is interrupted while it gives a server another history.

import Foundation
import Testing

@testable import Commands
@testable import ServerHosts
@testable import Specs

/// The steps of a switch with a directory for logs of its own, in their order.
private let steps = [
    ("log/version-2", "log/replaced-by-recovery"),
    ("log/recovering/version-2", "log/version-2"),
    ("data/version-2", "data/replaced-by-recovery"),
    ("data/recovering/version-2", "data/version-2"),
    ("data/replaced-by-recovery", "data/before-recovery-1"),
]

@Test(arguments: 0...steps.count)
func `an interrupted switch leaves no mixture of two histories`(count: Int) throws {
    let home = NSTemporaryDirectory() + "aviary-switch-\(UInt64.random(in: 0 ... .max))"
    let files = FileManager.default
    defer { try? files.removeItem(atPath: home) }
    for directory in ["data", "log"] {
        for (folder, text) in [("version-2", "old"), ("recovering/version-2", "new")] {
            let path = "\(home)/\(directory)/\(folder)"
            try files.createDirectory(atPath: path, withIntermediateDirectories: true)
            try text.write(toFile: path + "/history", atomically: false, encoding: .utf8)
        }
    }
    for (from, to) in steps.prefix(count) {
        try files.moveItem(atPath: "\(home)/\(from)", toPath: "\(home)/\(to)")
    }
    var spec = EnsembleSpec.local(name: "one", count: 1)
    spec.servers[0].dataDir = home + "/data"
    spec.servers[0].dataLogDir = home + "/log"

    try DataSwitch(ServerFolder(spec.servers[0], of: spec, in: home)).settle()

    func history(_ folder: String) throws -> String {
        try String(contentsOfFile: "\(home)/\(folder)/history", encoding: .utf8)
    }
    for directory in ["data", "log"] {
        #expect(try history("\(directory)/version-2") == (count == 0 ? "old" : "new"))
        guard count > 0 else { continue }
        #expect(try history("\(directory)/before-recovery-1") == "old")
        #expect(!files.fileExists(atPath: "\(home)/\(directory)/replaced-by-recovery"))
    }
}
