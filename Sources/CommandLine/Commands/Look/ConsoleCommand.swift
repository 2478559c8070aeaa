import ArgumentParser
import ConsoleAccess
import Ensembles
import Messages
import ServerProbes

/// The subcommand `aviary console [NAME] [--print]`.
struct ConsoleCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "console",
        abstract: "Open the console of an ensemble in your browser.",
        discussion: """
            The console is a page that every server shows at its admin port: the state of the \
            ensemble, its znodes, sessions and locks. You are signed in as the administrator.
            """)

    @Argument(
        help: "The ensemble, as with --ensemble, or its spec.",
        completion: .file(extensions: ["yaml", "yml"]))
    var name: String?

    @OptionGroup var ensemble: EnsembleOptions

    @Flag(name: .long, help: "Only print the address.")
    var print = false

    func run() throws {
        try Program.run {
            let found = try find()
            let status = found.status()
            guard status.servers.contains(where: { $0.mode != nil || $0.pid != nil }) else {
                throw LauncherError(
                    .unreachable,
                    "\(found.folder.name) is stopped. Start it: "
                        ++ "\(run: .up, "--ensemble", found.folder.name)")
            }
            guard
                let place = try ConsolePlace.find(found)?.reachable(
                    from: found.folder, binary: Program.path),
                let address = place.address
            else {
                throw LauncherError(
                    .unreachable,
                    "no running server of \(found.folder.name) has a console. It needs an admin port "
                        ++ "that no other program has, and no aviary.console=off: "
                        ++ "\(run: .logs, "--ensemble", found.folder.name)")
            }
            Program.show(address)
            if !print, try Browser.openConsole(address, of: found.folder) {
                return Program.note(
                    "Your browser opens it, signed in as the administrator of \(found.folder.name)."
                )
            } else if let host = Browser.remoteHost {
                Program.note(
                    "Open it in a browser on this machine. For a browser on yours, type there: "
                        + ConsolePlace.tunnel(place.port, to: host))
            } else if !print {
                Program.note(
                    "There is no browser here. To open the address on another machine, type there: "
                        + ConsolePlace.tunnel(place.port, to: "THIS_HOST"))
            }
            if found.state.credential != nil {
                Program.note(
                    "The user and password of the administrator are in \(found.folder.credentialPath)"
                )
            }
        }
    }

    private func find() throws -> ManagedEnsemble {
        if case .spec(let source, _) = try? ensemble.target(name) {
            let server = source.servers.first
            let place = ProbeAddress(
                host: server?.clientHost ?? server?.host ?? "HOST",
                port: server?.ports.admin ?? 8080)
            throw LauncherError(
                .misused,
                "aviary did not start the servers of \(source.name), so it cannot sign you in. A "
                    + "server of Aviary has its console at its admin port, such as "
                    + "http://\(place.text)/console")
        }
        if let found = try? ensemble.target(name).managed() { return found }
        do { return try ensemble.find(name) } catch let error as LauncherError {
            guard name == nil, ensemble.name == nil else { throw error }
            throw LauncherError(
                error.code,
                error.message ++ ". A server that you have started yourself has its console at "
                    ++ "http://localhost:8080/console")
        }
    }
}
