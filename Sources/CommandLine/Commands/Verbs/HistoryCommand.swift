import ArgumentParser
import AviaryRecords
import DataHistory
import EnsemblePlan
import Storage

/// The verb `aviary history ZNODE [--data PATH] [--from …] [--to …] [--json]`.
struct HistoryCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "Tell when a znode was created, changed and removed, by which client, and why.",
        discussion: """
            It reads the logs of a server, which may run meanwhile. They reach back as far as the \
            server keeps them (autopurge.snapRetainCount). Apache ZooKeeper does not record the \
            addresses of clients.
            """)

    @Argument(help: "The path of the znode.")
    var path: String

    @OptionGroup var data: DataOptions
    @OptionGroup var moments: MomentOptions
    @OptionGroup var output: OutputOptions

    @Flag(name: .long, help: "Also show the data: as text, and with --json in Base64.")
    var values = false

    func validate() throws {
        _ = try ClientOptions.path(path)
    }

    func run() throws {
        try Program.run {
            let parts = try data.parts()
            lazy var clients = data.clients(of: parts)
            var isKnown = false
            var damage: StorageError?
            try parts.forEach(within: moments) { place, gap in
                defer { Program.flush() }
                var history = ZnodeHistory(of: Path(path))
                // The logs can tell what has happened although the first snapshot is damaged.
                var former: SnapshotZnode?
                var isUnknown = place.snapshots.isEmpty
                do { former = try self.former(place) } catch let error as StorageError {
                    guard error.code == .damaged else { throw error }
                    (damage, isUnknown) = (damage ?? error, true)
                }
                if case .ephemeral(let owner)? = former.map({ OwnerKind($0.stat.ephemeralOwner) }) {
                    history.assumeOwner(owner)
                }
                if let note = gap?.note { Program.note(note) }
                let isGone = isKnown && former == nil && !isUnknown
                if !output.json, let line = line(of: former, isGone, gap) { Program.showPart(line) }
                isKnown = isKnown || former != nil
                try moments.read(place) { bytes in
                    history.concerns(bytes)
                } take: { transaction in
                    history.take(transaction)
                    for event in history.takeEvents() where !moments.isBefore(event.header) {
                        let client = clients.connection(of: event.header)
                        Program.showPart(
                            output.json
                                ? event.json(from: client, showsData: values).text
                                : event.line(from: client, showsData: values))
                        isKnown = true
                    }
                }
            }
            if let damage { throw damage }
            guard !isKnown, !output.json else { return }
            let first = parts.places.first?.logs.first.map { " They begin with \($0.zxid)" } ?? ""
            Program.note(
                moments.from == nil && moments.to == nil
                    ? "the logs tell nothing of \(path).\(first)"
                    : "the logs have no change of \(path) in this time.\(first)")
        }
    }

    /// Returns what a part begins with; nil if there is nothing to say.
    private func line(
        of former: SnapshotZnode?, _ isGone: Bool, _ gap: BackupFolder.Gap?
    ) -> String? {
        guard let gap else {
            return former.map { "before these logs: \($0.line(showsData: values))" }
        }
        guard gap.note != nil, moments.from == nil else { return nil }
        if let former { return "before the next logs: \(former.line(showsData: values))" }
        return isGone ? "before the next logs: there is no \(path)" : nil
    }

    /// Returns the znode as the oldest snapshot has it, if it is older than the logs.
    private func former(_ place: DataPlace) throws -> SnapshotZnode? {
        guard let file = place.snapshots.first, moments.from == nil else { return nil }
        let wanted = Path(path)
        var found: SnapshotZnode?
        var listing = SnapshotListing { bytes in
            wanted.isEqual(to: bytes)
        } show: { znode in
            found = znode
        }
        _ = try SnapshotFileReader.read(file, in: place.fileSystem, into: &listing)
        let first = place.logs.first?.zxid ?? .none
        return found.flatMap { first == .none || $0.stat.czxid < first ? $0 : nil }
    }
}
