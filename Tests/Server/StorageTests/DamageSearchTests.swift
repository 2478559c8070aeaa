// Which byte of a damaged file is wrong.

import AviaryJute
import AviaryRecords
import Simulation
import Testing

@testable import Storage

/// Returns a snapshot with so many bytes of data.
private func snapshot(_ size: Int, on disk: TestDisk) throws -> DataFile {
    var writer = try SnapshotFileWriter(
        Zxid(0x1f), in: disk.directories.snapshots, of: disk.fileSystem)
    var items = TestDatabase.emptyItems
    let data = (0..<size).map { UInt8(truncatingIfNeeded: $0 &* 7919 >> 3) }
    items.insert(.znode("/large", data: data, aclIndex: -1, StatPersisted()), at: items.count - 1)
    try writer.append(SnapshotItem.encodeBody(items))
    return try writer.finish(SnapshotFileTests.whole)
}

@Test func `the wrong byte of a small snapshot is found, wherever it is`() throws {
    let disk = try TestDisk()
    let file = try snapshot(0, on: disk)
    let size = try disk.fileSystem.size(of: file.path)
    #expect(try DamageSearch.damage(of: file, in: disk.fileSystem) == nil)
    for offset in 0..<size {
        disk.fileSystem.damage(file.path, at: offset)
        #expect(try DamageSearch.damage(of: file, in: disk.fileSystem)?.places == [offset])
        disk.fileSystem.damage(file.path, at: offset)
    }
}

@Test func `a large snapshot has several such places, unless its blocks have checksums`() throws {
    let disk = try TestDisk()
    let file = try snapshot(300_000, on: disk)
    disk.fileSystem.damage(file.path, at: 200_000, xor: 1)
    func found() throws -> DamagedBytes {
        try #require(try DamageSearch.damage(of: file, in: disk.fileSystem))
    }
    let places = try found().places
    #expect(places.count > 1 && places.contains(200_000))
    disk.fileSystem.damage(file.path, at: 200_000, xor: 1)

    try BlockSums.write(for: file.path, in: disk.fileSystem)
    #expect(try DamageSearch.damage(of: file, in: disk.fileSystem) == nil)
    disk.fileSystem.damage(file.path, at: 200_000, xor: 1)
    #expect(try found().places == [200_000])
    #expect(try found().account.hasSuffix("If a single byte is wrong, it is that at 200000"))
    // Two wrong bytes can look like another one. The range is right nevertheless.
    disk.fileSystem.damage(file.path, at: 200_007)
    #expect(try found().range == 196_608..<229_376)
    disk.fileSystem.damage(file.path, at: 250_000)
    #expect(try found() == DamagedBytes(range: 196_608..<262_144))
}

@Test func `the wrong byte of a transaction is found, wherever it is`() throws {
    let disk = try LogDamageTests.disk()
    let log = try #require(
        try DataFile.list(.log, in: disk.directories.logs, of: disk.fileSystem).first)
    let start = LogDamageTests.offset(of: 3)
    let error = StorageError(.damaged, "a record is wrong", path: log.path, offset: start)
    for offset in start..<(start + LogDamageTests.size) {
        disk.fileSystem.damage(log.path, at: offset)
        let located = DamageSearch.located(error, in: disk.fileSystem)
        #expect(located.offset == offset)
        // The number itself can be the damaged one.
        let isNumber = (start + 24..<start + 32).contains(offset)
        #expect(located.message.contains("The damaged one is transaction 0x3") != isNumber)
        disk.fileSystem.damage(log.path, at: offset)
    }
}

@Test func `an error with another reason stays as it is`() throws {
    let disk = try TestDisk()
    let file = try snapshot(10, on: disk)
    for error in [
        StorageError(.damaged, "does not match its digest", path: file.path),
        StorageError(.noSpace, "is full", path: file.path),
        StorageError(.damaged, "is odd", path: "relative"),
        StorageError(.damaged, "is gone", path: "/none/log.1", offset: 16),
    ] {
        #expect(DamageSearch.located(error, in: disk.fileSystem) == error)
    }
}
