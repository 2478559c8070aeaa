// The file with the clients of a server.

import AviaryJute
import AviaryRecords
import Simulation
import Storage
import Testing

/// A data directory with the file of a server.
private struct ClientDisk {
    let fileSystem = SimulatedFileSystem()
    let path = "/data/aviary-clients"

    init() throws { try fileSystem.makeDirectory("/data") }

    func file(sizeMax: Int = ClientRecordFile.sizeMax) -> ClientRecordFile {
        ClientRecordFile(in: "/data", of: fileSystem, sizeMax: sizeMax)
    }

    func records() throws -> [ClientRecord] {
        var all: [ClientRecord] = []
        try ClientRecordFile.read("/data", of: fileSystem) { all.append($0) }
        return all
    }
}

private func record(
    _ number: Int64, _ event: ClientRecord.Event = .connected, as users: [Identity] = []
) -> ClientRecord {
    ClientRecord(
        time: number, event: event, session: SessionID(-number),
        client: Endpoint(host: "10.0.0.7", port: UInt16(truncatingIfNeeded: number)),
        identities: users)
}

@Test(arguments: ["alice", "a b\nc,d%2c:e", "", "é\u{202e}", "\u{0}\u{7f}"])
func `a name comes back as it was, and cannot imitate another record`(name: String) throws {
    let disk = try ClientDisk()
    let bytes = Array(name.utf8) + [0xff]
    let user = Identity(scheme: "digest", id: ByteString(bytes))
    var address = record(1, .authenticated, as: [user, Identity(scheme: "super", id: "")])
    address.client.host = "0:0:0:0:0:0:0:1"
    var file = disk.file()
    try file.append([address, record(2)])
    #expect(try disk.records() == [address, record(2)])
    let text = try #require(disk.fileSystem.content(of: disk.path))
    #expect(text.allSatisfy { $0 == 10 || (32..<127).contains($0) })
}

@Test func `torn and damaged lines are skipped, and nothing else`() throws {
    let disk = try ClientDisk()
    var file = disk.file()
    try file.append([record(1), record(2), record(3)])
    let text = try #require(disk.fileSystem.content(of: disk.path))
    // Only a part of the last line has reached the disk.
    disk.fileSystem.install(Array(text.dropLast(4)), at: disk.path)
    var next = disk.file()
    try next.append([record(4)])
    try next.append([record(5)])
    #expect(try disk.records() == [record(1), record(2), record(4), record(5)])
    let place = try #require(text.firstRange(of: Array("10.0.0.7:2 ".utf8))).lowerBound
    disk.fileSystem.damage(disk.path, at: Int64(place), xor: 1)
    #expect(try disk.records() == [record(1), record(4), record(5)])
}

@Test func `a flood cannot fill the disk, and open connections stay known`() throws {
    let disk = try ClientDisk()
    let sizeMax = 4000
    var former = disk.file(sizeMax: sizeMax)
    try former.append([record(1)])
    var file = disk.file(sizeMax: sizeMax)
    try file.append([record(2), record(3)], missingCount: 7)
    try file.append([record(3, .lost)])
    for number in 10...1000 as ClosedRange<Int64> {
        try file.append([record(number), record(number, .closed)])
        for name in ClientRecordFile.names {
            let size = disk.fileSystem.content(of: "/data/\(name)")?.count ?? 0
            #expect(size <= sizeMax)
        }
    }
    let known = try disk.records()
    #expect(known.last == record(1000, .closed))
    // The connection 1 ended with the former server.
    #expect(known.contains(record(2)) && !known.contains { [1, 3].contains($0.time) })
}

@Test func `a full disk does no harm`() throws {
    let disk = try ClientDisk()
    var file = disk.file()
    try file.append([record(1)])
    disk.fileSystem.fail(after: 0, with: .error(.noSpace))
    #expect(throws: StorageError.self) { try file.append([record(2)]) }
    try file.append([record(3)])
    #expect(try disk.records() == [record(1), record(3)])
}

@Test func `a copy gets each record once, also after the file was replaced`() throws {
    let disk = try ClientDisk()
    var file = disk.file(sizeMax: 2000)
    var tail = ClientRecordTail()
    var copied: [ClientRecord] = []
    func copy(with tail: inout ClientRecordTail) throws {
        try tail.read("/data", of: disk.fileSystem) { copied += $0 }
    }
    try copy(with: &tail)
    #expect(copied.isEmpty)
    for number in 1...200 as ClosedRange<Int64> {
        try file.append([record(number), record(number, .closed)])
        if number % 7 == 0 { try copy(with: &tail) }
    }
    try copy(with: &tail)
    let wanted = (1...200 as ClosedRange<Int64>).flatMap { [record($0), record($0, .closed)] }
    #expect(copied == wanted)
    // The next program knows the last record of the copy.
    copied = []
    var next = ClientRecordTail(after: 200)
    try file.append([record(201)])
    try copy(with: &next)
    #expect(copied == [record(200), record(200, .closed), record(201)])
}

@Test func `a copy keeps open connections, although nothing tells when its server has started`()
    throws
{
    let disk = try ClientDisk()
    func copy() -> ClientRecordFile {
        ClientRecordFile(in: "/data", of: disk.fileSystem, sizeMax: 2000, isCopy: true)
    }
    var first = copy()
    try first.append([record(1)])
    var second = copy()
    for number in 10...200 as ClosedRange<Int64> {
        try second.append([record(number), record(number, .closed)])
    }
    #expect(try disk.records().contains(record(1)))
}
