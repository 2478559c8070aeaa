import AviaryRecords
import Configuration
import Quorum
import ServerCore
import Storage

/// The files about the members of a simulated server, and the changes that an operator makes in
/// them.
///
/// The code that reads and writes them is that of the real server.
final class SimulatedMembershipFiles {
    private static let path = "/conf/zoo.cfg"

    let server: ServerID
    /// The entry with which an operator adds the server as an observer.
    private let joining: Member
    private let fileSystem: SimulatedFileSystem
    /// Whether members can change in this run.
    ///
    /// Otherwise no file is written.
    private let isDynamic: Bool
    /// The committed configuration at the last start.
    private(set) var committed: Membership
    /// The proposed configuration at the last start, if it was not in force yet.
    private(set) var proposed: Membership?
    private var files: MembershipFiles?

    init(
        server: ServerID, joining: Member, committed: Membership, isDynamic: Bool,
        in fileSystem: SimulatedFileSystem
    ) {
        self.server = server
        self.joining = joining
        self.fileSystem = fileSystem
        self.isDynamic = isDynamic
        self.committed = committed
        if isDynamic { install(committed) }
    }

    /// Writes zoo.cfg with the members, as an operator does.
    private func install(_ membership: Membership) {
        let text =
            "dataDir=/data\ntickTime=200\ninitLimit=10\nsyncLimit=5\nreconfigEnabled=true\n"
            + "standaloneEnabled=false\n"
            + membership.lines.joined(separator: "\n") + "\n"
        fileSystem.install(Array(text.utf8), at: Self.path)
    }

    /// Reads the files at a start.
    ///
    /// An operator repairs files with which the server would not start.
    func start(
        newest: Membership, report: @escaping (LogLevel, String) -> Void
    ) throws(StorageError) {
        guard isDynamic else { return }
        var read = try read()
        if committed.member(server) == nil {
            // The server is no longer a member and would not start, so it joins again.
            prepareJoining(newest)
            read = try self.read()
        }
        files = MembershipFiles(
            Self.path, text: read.text, read.configuration, server: server, membership: committed,
            in: fileSystem, report: report)
    }

    /// Writes files with which the server joins as an observer.
    func prepareJoining(_ newest: Membership) {
        fileSystem.forgetMembers(except: Self.path)
        install(Membership(version: 0, members: newest.members + [joining]))
    }

    /// Returns the members that the files on a copy of the disk name as those in force; nil if
    /// members cannot change in this run.
    func inForce(on copy: SimulatedFileSystem) throws(StorageError) -> Membership? {
        isDynamic ? try Self.read(copy).committed : nil
    }

    private func read() throws(StorageError) -> Content {
        let content = try Self.read(fileSystem)
        committed = content.committed
        proposed = content.proposed
        return content
    }

    /// What the files say.
    private struct Content {
        var text: [UInt8]
        var configuration: ServerConfiguration
        var committed: Membership
        var proposed: Membership?
    }

    private static func read(_ fileSystem: SimulatedFileSystem) throws(StorageError) -> Content {
        guard let text = try AtomicFile.read(Self.path, in: fileSystem) else {
            throw StorageError(.notFound, "is not there", path: Self.path)
        }
        var configuration = ServerConfiguration.parse(
            String(decoding: text, as: UTF8.self), file: Self.path
        ).configuration
        if let dynamic = configuration.dynamicConfigFile {
            guard let members = try AtomicFile.read(dynamic, in: fileSystem),
                let parsed = try? DynamicFile.parse(
                    String(decoding: members, as: UTF8.self), file: dynamic)
            else { throw StorageError(.damaged, "has no valid list of members", path: dynamic) }
            configuration.membership = parsed
        }
        let places = MembershipFiles.Places(Self.path, configuration)
        var committed = configuration.membership
        if let newest = try places.newestInData(in: fileSystem)?.members,
            newest.version > committed.version
        {
            committed = newest
        }
        return Content(
            text: text, configuration: configuration, committed: committed,
            proposed: try places.proposed(in: fileSystem))
    }

    func proposed(_ membership: Membership) { files?.proposed(membership) }

    func committed(_ membership: Membership) throws(StorageError) {
        try files?.committed(membership)
    }
}
