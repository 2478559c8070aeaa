import ArgumentParser
import Ensembles
import Formats
import Messages
import ServerHosts
import SystemCalls

/// The subcommand `aviary ls`.
struct ListCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ls", abstract: "List the ensembles of this machine.",
        discussion: "A star marks the current ensemble; 'aviary use NAME' changes it.")

    @OptionGroup var place: HomeOptions
    @OptionGroup var output: OutputOptions

    @Flag(name: .long, help: .hidden)
    var names = false

    func run() throws {
        try Program.run {
            let home = place.home
            if names {
                for name in home.names { Program.show(name) }
                return
            }
            try home.checkReadable()
            PurgedEnsemble.expire(in: home.path, at: WallClock.milliseconds()) { Program.note($0) }
            defer {
                if !PurgedEnsemble.all(in: home.path).isEmpty {
                    let list = Remedy(.purged, place.words)
                    Program.note(
                        "Files of purged ensembles are kept. To list them: \(list)" as Message)
                }
            }
            var rows: [[String]] = []
            var values: [JSONValue] = []
            for name in home.names {
                let folder = home.folder(name)
                guard let spec = try folder.state.spec else { continue }
                let ensemble = try ManagedEnsemble(spec, in: folder, binary: Program.path)
                let running = ensemble.servers.count { ServerProcess($0).pid != nil }
                let isCurrent = home.current == name
                rows.append([
                    (isCurrent ? "* " : "  ") + name,
                    "\(running) of \(spec.servers.count) running", folder.path,
                ])
                values.append(
                    .fields([
                        "ensemble": .string(name), "current": .bool(isCurrent),
                        "servers": .integer(spec.servers.count), "running": .integer(running),
                        "folder": .string(folder.path),
                    ]))
            }
            if rows.isEmpty { try home.checkOthers(nil) }
            if rows.isEmpty, !output.json {
                Program.note("there is no ensemble in \(home.path). To start one: '\(run: .up)'")
                return
            }
            let value = JSONValue.fields(["home": .string(home.path), "ensembles": .list(values)])
            output.show(value, ListCommand.aligned(rows))
        }
    }

    private static func aligned(_ rows: [[String]]) -> String {
        let widths = (0..<3).map { column in rows.map { $0[column].count }.max() ?? 0 }
        return rows.map { row in
            row[0] + String(repeating: " ", count: widths[0] - row[0].count + 2)
                + row[1] + String(repeating: " ", count: widths[1] - row[1].count + 2) + row[2]
        }.joined(separator: "\n")
    }
}
