import AviaryJute
import AviaryRecords
import Simulation
import Storage
import Testing

/// Tests every row of the damage table: the effect of a damaged log on a start.
struct LogDamageTests {
    static let path = "/log/version-2/log.1"
    static let size = recordSize()
    /// Returns the offset of transaction n in `log.1`.
    static func offset(of number: Int64) -> Int64 { 16 + (number - 1) * size }

    /// Returns a disk with an empty snapshot, transactions 1 to 5 in log.1 and, if asked, 6 to 8 in
    /// log.6.
    static func disk(hasSuccessor: Bool = false) throws -> TestDisk {
        let disk = try TestDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeLog(1...5)
        if hasSuccessor { try disk.writeLog(6...8) }
        return disk
    }

    func edit(_ disk: TestDisk, _ path: String = Self.path, _ edit: (inout [UInt8]) -> Void) throws
    {
        var content = try #require(disk.fileSystem.content(of: path))
        edit(&content)
        disk.fileSystem.install(content, at: path)
    }

    // MARK: The end of the last log

    @Test func `a last record that is cut at any byte is the only loss`() throws {
        // The first four bytes of a record are zero, and zeros are no incomplete record.
        for cut in (Self.offset(of: 5) + 5)..<(Self.offset(of: 5) + Self.size) {
            let disk = try Self.disk()
            try edit(disk) { $0.removeLast($0.count - Int(cut)) }
            let (database, report) = try disk.recover()
            #expect(database.replayed == zxids(1...4))
            #expect(report.lastZxid == Zxid(4))
            #expect(report.repairs.map(\.offset) == [Self.offset(of: 5)])
            let repaired = disk.fileSystem.content(of: Self.path)?.count
            #expect(repaired == Int(Self.offset(of: 5)))
            // After the repair it is an ordinary log, which stays valid when another one follows.
            try disk.writeLog(5...9)
            let (again, second) = try disk.recover()
            #expect(again.replayed == zxids(1...9))
            #expect(second.repairs.isEmpty)
        }
    }

    @Test func `a last record cut before prepared zeros is the only loss`() throws {
        for cut in (Self.offset(of: 5) + 1)..<(Self.offset(of: 5) + Self.size) {
            let disk = try Self.disk()
            try edit(disk) { content in
                for position in Int(cut)..<content.count { content[position] = 0 }
                content += [UInt8](repeating: 0, count: 10_000)
            }
            #expect(try disk.recover().0.replayed == zxids(1...4))
        }
    }

    @Test func `a wrong byte in the very last record counts as a crash`() throws {
        // Start after the length, because a wrong length is treated differently.
        for position in (Self.offset(of: 5) + 12)..<(Self.offset(of: 5) + Self.size) {
            let disk = try Self.disk()
            disk.fileSystem.damage(Self.path, at: position)
            let (database, report) = try disk.recover()
            #expect(database.replayed == zxids(1...4))
            #expect(report.repairs.count == 1)
        }
    }

    @Test func `a batch with missing sectors ends at the first of them`() throws {
        for sector in 1..<6 {
            let disk = try TestDisk()
            try disk.writeSnapshot(.zero)
            try disk.writeLog(1...60, dataSize: 33)
            let size = recordSize(dataSize: 33)
            try edit(disk) { content in
                for position in (sector * 512)..<((sector + 1) * 512) { content[position] = 0 }
            }
            let kept = (Int64(sector) * 512 - 16) / size
            let (database, report) = try disk.recover()
            #expect(database.replayed == zxids(1...kept))
            #expect(report.repairs.map(\.offset) == [16 + kept * size])
        }
    }

    @Test func `prepared zeros and logs with only a header are valid`() throws {
        let disk = try Self.disk()
        try edit(disk) { $0 += [UInt8](repeating: 0, count: 100_000) }
        let header = try #require(disk.fileSystem.content(of: Self.path)).prefix(16)
        disk.fileSystem.install(Array(header), at: "/log/version-2/log.6")
        disk.fileSystem.install(
            header + [UInt8](repeating: 0, count: 70_000), at: "/log/version-2/log.7")
        let (database, report) = try disk.recover()
        #expect(database.replayed == zxids(1...5))
        #expect(report.repairs.isEmpty)
    }

    @Test(arguments: [0, 1, 15, 16, 1000])
    func `a last log that was not completely created is removed`(size: Int) throws {
        let disk = try Self.disk()
        disk.fileSystem.install([UInt8](repeating: 0, count: size), at: "/log/version-2/log.6")
        let (database, report) = try disk.recover()
        #expect(database.replayed == zxids(1...5))
        #expect(report.repairs.map(\.path) == ["/log/version-2/log.6"])
        #expect(try disk.names("/log/version-2") == ["log.1"])
    }

    @Test(arguments: [1, 3, 4, 15])
    func `a last log with an incomplete header is removed`(written: Int) throws {
        let disk = try Self.disk()
        let header = try #require(disk.fileSystem.content(of: Self.path)).prefix(16)
        let torn = header.prefix(written) + [UInt8](repeating: 0, count: 1000)
        disk.fileSystem.install(Array(torn), at: "/log/version-2/log.6")
        let (database, report) = try disk.recover()
        #expect(database.replayed == zxids(1...5))
        // After a complete magic number, an empty log is treated like one with a complete header.
        #expect(report.repairs.allSatisfy { $0.path == "/log/version-2/log.6" })
        #expect(written >= 4 || !report.repairs.isEmpty)
    }

    @Test func `a last log with other first bytes is damaged`() throws {
        let disk = try Self.disk()
        let other = Array("XK".utf8) + [UInt8](repeating: 0, count: 1000)
        disk.fileSystem.install(other, at: "/log/version-2/log.6")
        #expect(throws: StorageError.self) { try disk.recover() }
    }

    @Test func `a tool that only reads changes nothing`() throws {
        let disk = try Self.disk()
        try edit(disk) { $0.removeLast(3) }
        disk.fileSystem.install([], at: "/log/version-2/log.6")
        let before = disk.fileSystem.changeCount
        var options = RecoveryOptions()
        options.isRepairing = false
        #expect(try disk.recover(options).1.repairs.count == 2)
        #expect(disk.fileSystem.changeCount == before)
    }

    // MARK: Damage

    @Test func `a wrong byte in an earlier record stops the start with its offset`() throws {
        for position in Self.offset(of: 3)..<Self.offset(of: 4) {
            let disk = try Self.disk()
            disk.fileSystem.damage(Self.path, at: position)
            let error = disk.recoveryError()
            #expect(error?.code == .damaged)
            #expect(error?.path == Self.path)
            #expect(error?.offset == Self.offset(of: 3))
        }
    }

    @Test func `a wrong byte in the last record of an earlier log stops the start`() throws {
        for position in Self.offset(of: 4)..<(Self.offset(of: 5)) {
            let disk = try Self.disk(hasSuccessor: true)
            disk.fileSystem.damage(Self.path, at: position)
            #expect(disk.recoveryError()?.offset == Self.offset(of: 4))
        }
        for position in Self.offset(of: 5)..<(Self.offset(of: 5) + Self.size) {
            let disk = try Self.disk(hasSuccessor: true)
            disk.fileSystem.damage(Self.path, at: position)
            #expect(disk.recoveryError()?.offset == Self.offset(of: 5))
        }
    }

    @Test func `a log whose only record is damaged stops the start`() throws {
        for position in Self.offset(of: 1)..<Self.offset(of: 2) {
            let disk = try TestDisk()
            try disk.writeSnapshot(.zero)
            try disk.writeLog(1...1)
            try disk.writeLog(2...4)
            disk.fileSystem.damage(Self.path, at: position)
            #expect(disk.recoveryError()?.offset == Self.offset(of: 1))
        }
    }

    @Test func `an incomplete record is valid if the next log has it`() throws {
        // Apache ZooKeeper leaves such tails in place.
        let disk = try Self.disk(hasSuccessor: true)
        try edit(disk) { $0 += entry(Zxid(6)).bytes.prefix(20) }
        #expect(try disk.recover().0.replayed == zxids(1...8))
    }

    @Test(arguments: [-1, -100, Int32.max, Int32.min])
    func `an impossible length stops the start`(length: Int32) throws {
        let disk = try Self.disk()
        try edit(disk) { content in
            var writer = JuteWriter()
            writer.writeInt32(length)
            let start = Int(Self.offset(of: 5)) + 8
            content.replaceSubrange(start..<(start + 4), with: writer.copyBytes())
        }
        #expect(disk.recoveryError()?.code == .damaged)
    }

    @Test func `an entry that cannot be decoded stops the start`() throws {
        let disk = try Self.disk()
        var log = disk.log()
        var bytes = entry(Zxid(6)).bytes
        bytes[31] = 99
        log.append(LogEntry(zxid: Zxid(6), bytes: bytes))
        try log.commit()
        let error = disk.recoveryError()
        #expect(error?.path == "/log/version-2/log.6")
        #expect(error?.offset == 16)
    }

    @Test(arguments: [0, 7, 15])
    func `an earlier log without a header stops the start`(size: Int) throws {
        let disk = try Self.disk(hasSuccessor: true)
        disk.fileSystem.install([UInt8](repeating: 0, count: size), at: Self.path)
        #expect(disk.recoveryError()?.path == Self.path)
    }

    @Test func `a log without the magic number stops the start`() throws {
        let disk = try Self.disk()
        disk.fileSystem.damage(Self.path, at: 0)
        #expect(disk.recoveryError()?.code == .damaged)
    }

    @Test func `a client's data never counts as a record`() throws {
        // The data in the incomplete last record is a log itself.
        let disk = try Self.disk()
        let inner = try #require(disk.fileSystem.content(of: Self.path))
        let header = TransactionHeader(
            session: SessionID(1), cxid: Xid(1), zxid: Zxid(6), time: 1, type: .setData)
        let bytes = Transaction(
            header: header, body: .setData("/a", data: inner, version: 1)
        ).encoded
        var log = disk.log()
        log.append(LogEntry(zxid: Zxid(6), bytes: bytes))
        try log.commit()
        let path = "/log/version-2/log.6"
        let size = try #require(disk.fileSystem.content(of: path)).count
        for cut in [1, 2, 50, 100] {
            let copy = try Self.disk()
            var torn = try #require(disk.fileSystem.content(of: path))
            for position in (size - cut)..<size { torn[position] = 0 }
            copy.fileSystem.install(torn, at: path)
            #expect(try copy.recover().0.replayed == zxids(1...5))
        }
    }
}
