// Imports of files as people have saved and copied them.

import Foundation
import Testing

@testable import SpecImport
@testable import Specs

/// Imports files with these contents, and returns the result or the error.
///
/// `named` is the imported path.
private func run(_ files: [(name: String, text: Data)], _ named: String) throws -> (
    found: EnsembleImport?, complaint: String
) {
    let folder = NSTemporaryDirectory() + "aviary-import-\(UUID().uuidString)"
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: folder) }
    for (name, text) in files { try text.write(to: URL(filePath: folder + "/" + name)) }
    do {
        return (
            try EnsembleImport.configurations([folder + named], name: "imported").checked(), ""
        )
    } catch { return (nil, String(describing: error)) }
}

@Test func `a zoo cfg in UTF-16 or with a byte-order mark is read`() throws {
    let text = "tickTime=3000\r\ndataDir=/data\r\nclientPort=2199\r\n"
    for data in [
        Data([0xFF, 0xFE]) + text.data(using: .utf16LittleEndian)!,
        Data([0xEF, 0xBB, 0xBF] + Array(text.utf8)),
    ] {
        let (found, complaint) = try run([("zoo.cfg", data)], "/zoo.cfg")
        #expect(found?.spec.servers.map(\.ports.client) == [2199], "\(complaint)")
        #expect(found?.spec.config == [ConfigEntry(key: "tickTime", value: "3000")])
    }
}

@Test func `an imported server keeps its client address, or stays open to all clients`()
    throws
{
    let open = "dataDir=/data\nclientPort=2181\n"
    let all = try #require(try run([("zoo.cfg", Data(open.utf8))], "").found).spec
    #expect(all.closedByDefault().listen == "0.0.0.0")
    let bound = open + "clientPortAddress=10.0.0.5\n"
    let one = try #require(try run([("zoo.cfg", Data(bound.utf8))], "").found).spec
    #expect(one.closedByDefault().clientAddress(of: one.servers[0]) == "10.0.0.5")
}

@Test func `a folder without a zoo cfg and a list without members are refused`() throws {
    let (_, missing) = try run([("node1.cfg", Data("dataDir=/data\n".utf8))], "")
    #expect(missing.contains("There is no zoo.cfg in the folder"))
    #expect(missing.hasSuffix("/node1.cfg"))
    let files = [
        ("zoo.cfg", Data("dataDir=/data\ndynamicConfigFile=/gone/zoo.cfg.dynamic\n".utf8)),
        ("zoo.cfg.dynamic", Data()),
    ]
    #expect(try run(files, "").complaint.contains("lists no server"))
}

@Test func `an import finds the data of a folder whose name Java reads in another way`() throws {
    let root = NSTemporaryDirectory() + "aviary-import-\(UUID().uuidString)"
    defer { try? FileManager.default.removeItem(atPath: root) }
    try FileManager.default.createDirectory(
        atPath: root + "/zÃ¶o/version-2", withIntermediateDirectories: true)
    let text = "dataDir=\(root)/zöo\nclientPort=2199\n"
    let (found, complaint) = try run([("zoo.cfg", Data(text.utf8))], "/zoo.cfg")
    #expect(found?.spec.servers.first?.dataDir == root + "/zÃ¶o", "\(complaint)")
}
