import AviaryRecords
import Configuration
import Simulation
import Storage
import Testing

@testable import ServerCore

// Where the members are saved, and the error if they cannot be saved anywhere.

struct MembershipFilesTests {
    private final class Log {
        var lines: [(level: LogLevel, text: String)] = []
    }

    private static let text = "dataDir=/data\nreconfigEnabled=true\n"

    private let fileSystem = SimulatedFileSystem()
    private let log = Log()
    private let configuration = ServerConfiguration.parse(text, file: "zoo.cfg").configuration

    private static func membership(_ version: Int64, _ servers: ClosedRange<Int>) throws
        -> Membership
    {
        let lines = servers.map { "server.\($0)=host\($0):2888:3888:participant;2181\n" }
        return try Membership(text: Array((lines.joined() + "version=\(version)").utf8))
    }

    /// Returns the files of server 1 in an ensemble of five.
    private func started() throws -> MembershipFiles {
        let text = Array(Self.text.utf8)
        try fileSystem.makeDirectory("/conf")
        try fileSystem.makeDirectory("/data")
        fileSystem.install(text, at: "/conf/zoo.cfg")
        return MembershipFiles(
            "/conf/zoo.cfg", text: text, configuration, server: ServerID(1),
            membership: try Self.membership(1, 1...5), in: fileSystem
        ) { [log] in log.lines.append(($0, $1)) }
    }

    private func keptInData() throws -> Membership? {
        try MembershipFiles.Places("/conf/zoo.cfg", configuration)
            .newestInData(in: fileSystem)?.members
    }

    @Test func zooCfgNamesTheNewestMembers() throws {
        let files = try started()
        try files.committed(try Self.membership(7, 1...3))
        let text = try #require(try AtomicFile.read("/conf/zoo.cfg", in: fileSystem))
        #expect(
            String(decoding: text, as: UTF8.self)
                .contains("dynamicConfigFile=/conf/zoo.cfg.dynamic.7"))
        #expect(try fileSystem.exists("/conf/zoo.cfg.dynamic.7"))
        #expect(try keptInData() == nil)
        #expect(log.lines.isEmpty)
    }

    @Test func `a change of members keeps the edits of zoo cfg, but not an empty file`() throws {
        let files = try started()
        for (version, edited) in [(Int64(7), Self.text + "initLimit=30\r\n"), (8, "")] {
            fileSystem.install(Array(edited.utf8), at: "/conf/zoo.cfg")
            try files.committed(try Self.membership(version, 1...3))
            let wanted =
                Self.text + "initLimit=30\ndynamicConfigFile=/conf/zoo.cfg.dynamic.\(version)\n"
            #expect(try AtomicFile.read("/conf/zoo.cfg", in: fileSystem) == Array(wanted.utf8))
        }
    }

    @Test func aPortWithoutTLSThatAChangeHasClosedStaysClosed() throws {
        let words = "dataDir=/data\nreconfigEnabled=true\nclientPort=2181\n"
        let text = Array(words.utf8)
        let configuration = ServerConfiguration.parse(words, file: "zoo.cfg").configuration
        try fileSystem.makeDirectory("/conf")
        func hasPort(after lines: [String]) throws -> Bool {
            fileSystem.install(text, at: "/conf/zoo.cfg")
            let memberships = try lines.enumerated().map { version, line in
                try Membership(
                    text: Array("server.1=a:1:2:participant\(line)\nversion=\(version)".utf8))
            }
            let files = MembershipFiles(
                "/conf/zoo.cfg", text: text, configuration, server: ServerID(1),
                membership: memberships[0], in: fileSystem
            ) { _, _ in }
            for each in memberships.dropFirst() { try files.committed(each) }
            let written = try #require(try AtomicFile.read("/conf/zoo.cfg", in: fileSystem))
            return String(decoding: written, as: UTF8.self).contains("clientPort=")
        }
        #expect(try !hasPort(after: [";2181", ";;2281", ";;2281"]))
        // The client port of zoo.cfg stays if the member line never had one.
        #expect(try hasPort(after: [";;2281", ";;2282"]))
        #expect(try hasPort(after: ["", ""]))
    }

    @Test func aFolderThatCannotBeWrittenDoesNotMatter() throws {
        let files = try started()
        fileSystem.fail(after: 0, with: .error(.permission))
        let next = try Self.membership(7, 1...3)
        try files.committed(next)
        #expect(try keptInData() == next)
        #expect(log.lines.map(\.level) == [.warning])
    }

    /// Without this error, the next start would ask former members for votes (planned seed 75851).
    @Test func aDiskThatTakesThemNowhereIsAnError() throws {
        let files = try started()
        fileSystem.capacity = 0
        let next = try Self.membership(7, 1...1)
        let error = #expect(throws: StorageError.self) { try files.committed(next) }
        #expect(error?.code == .noSpace)
        #expect(log.lines.map(\.level) == [.error])
        #expect(log.lines.first?.text.contains("/data/zoo.cfg.dynamic.7") == true)

        // The server does not assume that the failed files exist.
        fileSystem.capacity = nil
        try files.committed(next)
        #expect(try fileSystem.exists("/conf/zoo.cfg.dynamic.7"))
    }

    /// The proposal is not newer than the members in force, so the next start ignores it.
    @Test func aProposalThatCannotBeTakenAwayIsNoReasonToEnd() throws {
        let next = try Self.membership(7, 1...3)
        let rehearsal = MembershipFilesTests()
        let (rehearsed, files) = (try rehearsal.started(), try started())
        rehearsed.proposed(next)
        files.proposed(next)

        let before = rehearsal.fileSystem.changeCount
        try rehearsed.committed(next)
        // The removal is the last change of the disk.
        let count = rehearsal.fileSystem.changeCount - before
        fileSystem.fail(after: count - 1, with: .error(.permission))
        try files.committed(next)
        #expect(try !rehearsal.fileSystem.exists("/conf/zoo.cfg.dynamic.next"))
        #expect(try fileSystem.exists("/conf/zoo.cfg.dynamic.next"))
        #expect(try fileSystem.exists("/conf/zoo.cfg.dynamic.7"))
        #expect(log.lines.map(\.level) == [.warning])
    }
}
