import ArgumentParser
import Configuration
import ContainerImage
import Ensembles
import Formats
import Messages
import ServerHosts
import Specs
import Storage

/// The subcommand `aviary clean [ID…]`.
struct CleanCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "clean", abstract: "Make room on a full disk, and start its server again.",
        discussion: """
            Deletes the oldest snapshots and logs until the disk has room. The newest sound snapshot \
            and the log after it always stay, and so do folders that were set aside, other than \
            cut-ZXID. In a container, or with --ensemble ZOO_CFG, it cleans that server and starts \
            nothing. Exit code 1 if a disk is still full.
            """)

    @Argument(help: "The servers, by id or host. Default: all.", completion: .serverIDs)
    var ids: [String] = []

    @OptionGroup var ensemble: EnsembleOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        try await Program.run {
            guard let (data, logs) = try ownDirectories() else { return try await cleanEnsemble() }
            guard ids.isEmpty else {
                throw LauncherError(
                    .misused, "this command cleans only the server whose files are here: name no id"
                )
            }
            let done = try DiskCleaning(data: data, dataLog: logs, in: POSIXFileSystem())
            output.show(.list([done.json.setting("server", .null)]), "The server: \(done.text)")
            guard done.hasRoom else {
                throw LauncherError("the disk is still full. Delete other files, or enlarge it")
            }
        }
    }

    /// Returns the directories of a zoo.cfg or of this container; nil for an ensemble of the launcher.
    private func ownDirectories() throws -> (data: String, logs: String?)? {
        // The server of a container has stopped, so its variables may be all that describes it.
        if ensemble.name == nil, ensemble.place.home.names.isEmpty, Container.isOwnImage {
            let storage: [String]
            do { storage = try Container.plan(["zkCleanup.sh", "-n", "3"]).storage } catch {
                throw LauncherError(.wrong, error.messages.joined(separator: "\n"))
            }
            return storage.first.map { ($0, storage.last) }
        }
        guard case .server(let server) = try ensemble.target() else { return nil }
        let text = FileText.decode(try NamedFile.read(server.configuration, sizeMax: 2 << 20) ?? [])
        let settings = ServerConfiguration.parse(text, file: server.configuration).configuration
        return (settings.dataDirectory, settings.logDirectory)
    }

    private func cleanEnsemble() async throws {
        let found = try ensemble.find()
        let ids = try found.ids(of: ids)
        let name = found.folder.name
        var (results, problems) = ([(server: ServerFolder, done: DiskCleaning)](), [Message]())
        for server in found.servers where ids.isEmpty || ids.contains(server.server.id) {
            do { results.append((server, try DiskCleaning(server))) } catch {
                problems.append(
                    "server \(server.server.id): " ++ LauncherError(describing: error).message)
            }
        }
        output.show(
            .list(results.map { $0.done.json.setting("server", .integer($0.server.server.id)) }),
            results.map { "server \($0.server.server.id) of \(name): \($0.done.text)" }
                .joined(separator: "\n"))
        var dead: [Int] = []
        for (server, done) in results {
            let id = server.server.id
            // Servers can share a disk, so a later one may have made room for this one.
            let free = (try? server.fileSystem.freeSpace(at: done.path)) ?? done.freeBytes
            if free < DiskCleaning.freeBytesMin {
                problems.append(
                    "the disk of server \(id) is still full. Delete other files or enlarge the disk, "
                        ++ "then: \(run: .clean, id, "--ensemble", name). Or put another server in "
                        ++ "its place: \(run: .replace, id, "--ensemble", name)")
            } else if ServerProcess(server).pid == nil, !server.isStoppedOnPurpose {
                dead.append(id)
            }
        }
        if !dead.isEmpty {
            let words = dead.map(String.init) + found.folder.options
            try await StartCommand.parse(words).start(isQuiet: output.json)
        }
        guard problems.isEmpty else { throw LauncherError(problems.joined(separator: "\n  ")) }
    }
}
