import ArgumentParser
import AviaryRecords
import DataHistory
import Formats
import Messages
import Storage

/// The subcommand `aviary snapshot [--data PATH] [--path ZNODE] [--json]`.
struct SnapshotCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot",
        abstract: "Show the znodes in a server's newest snapshot; 'backup' makes a copy.",
        discussion: """
            It takes no snapshot; 'aviary backup DIR' keeps a copy of the data. The server may run \
            meanwhile. Later changes are in its log: aviary log. Without --values, only the size of \
            data is shown.
            """)

    @OptionGroup var data: DataOptions
    @OptionGroup var output: OutputOptions

    @Option(name: .long, help: "Only this znode and those below it.")
    var path: String?

    @Flag(name: .long, help: "Show the open sessions instead of the znodes.")
    var sessions = false

    @Flag(name: .long, help: "Also show the data: as text, and with --json in Base64.")
    var values = false

    func validate() throws {
        if let path { _ = try ClientOptions.path(path) }
        if sessions, values || path != nil {
            throw ValidationError("--sessions shows no znodes: leave out --path and --values")
        }
    }

    func run() throws {
        try Program.run {
            let place = try data.find()
            guard let file = place.snapshots.last else {
                throw LauncherError("there is no snapshot here, only a log: \(run: .log)")
            }
            let wanted = path.map { Path($0) }
            let isJSON = output.json
            var listing = SnapshotListing { bytes in
                !sessions && (wanted.map { $0.isAtOrAbove(bytes) } ?? true)
            } show: { znode in
                Program.showPart(
                    isJSON ? znode.json(showsData: values).text : znode.line(showsData: values))
            }
            _ = try SnapshotFileReader.read(file, in: place.fileSystem, into: &listing)
            if sessions { show(sessionsOf: listing) }
            Program.flush()
            Program.note(
                "\(place.path(of: file)): \(listing.znodeCount.counted("znode")), "
                    + "\(listing.sessions.count.counted("session"))")
            var scan = try LogScan(place.logs, from: file.zxid.next, in: place.fileSystem)
            guard (try? scan.next()) != nil else { return }
            Program.note(
                "This is not the present data: the snapshot is of \(file.zxid), and later changes "
                    ++ "are in the log. To see them: \(run: .log)")
        }
    }

    private func show(sessionsOf listing: SnapshotListing) {
        for (session, timeout) in listing.sessions.sorted(by: { $0.key < $1.key }) {
            let count = listing.ephemeralCounts[session] ?? 0
            let json = JSONValue.fields([
                "session": .string(session.description), "timeout": .integer(Int(timeout)),
                "ephemerals": .integer(count),
            ])
            let line = "\(session)  timeout \(timeout) ms, \(count.counted("ephemeral znode"))"
            Program.showPart(output.json ? json.text : line)
        }
    }
}
