import ArgumentParser
import Ensembles
import Messages
import ServerHosts
import ServerProbes
import Specs
import Storage
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The hidden verb `aviary console-relay`: leads a port of this machine to a console in a container or on
/// another host.
///
/// `aviary console` starts it in the background. It prints its port, and ends when no browser has used it
/// for ten minutes, or when the server is at another place. While a browser uses it, it tells the console what the
/// doctor finds. For a console that browsers reach without it, it opens no port, and only tells the findings.
struct ConsoleRelayCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "console-relay",
        abstract: "Lead a port of this machine to the console of a server.", shouldDisplay: false)

    private static let idleSecondsMax = 600.0
    private static let secondsBetweenChecks = 30.0

    @Argument(help: "The id of the server.")
    var server: Int

    @Argument(help: "The port of its console, where the server runs.")
    var port: Int

    @Flag(name: .long, help: "Open no port: browsers reach the console directly.")
    var onlyFindings = false

    @OptionGroup var ensemble: EnsembleOptions

    func run() throws {
        try Program.run {
            let found = try ensemble.find()
            guard let folder = found.servers.first(where: { $0.server.id == server }) else {
                throw LauncherError(.unreachable, "\(found.folder.name) has no server \(server)")
            }
            let path = "\(found.folder.path)/\(onlyFindings ? "findings" : "console")-\(server)"
            let lock = Platform.open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
            guard lock >= 0 else { throw LauncherError("\(path): \(Platform.text(of: errno))") }
            defer { _ = Platform.close(lock) }
            guard flock(lock, LOCK_EX | LOCK_NB) == 0 else {
                return Program.show(try ConsoleRelayCommand.port(in: path))
            }
            _ = ftruncate(lock, 0)
            let relay = onlyFindings ? nil : try relay(to: folder)
            _ = Platform.writeAll(lock, Array("\(relay?.port ?? port)\n".utf8))
            Program.showPart(String(relay?.port ?? port))
            _ = Program.isRead()
            let examination = RelayedExamination(of: found.folder, for: server, at: port)
            ConsoleRelayCommand.keep(relay, examination, for: folder.server, of: found.folder)
        }
    }

    private func relay(to folder: ServerFolder) throws -> PortRelay {
        guard let relay = try PortRelay(to: port, at: folder.adminHost, of: folder) else {
            throw LauncherError("server \(server) is on this machine, and needs no relay")
        }
        if let problem = relay.problem {
            throw LauncherError(
                .unreachable,
                "the console of server \(server) cannot be reached: \(problem)")
        }
        return relay
    }

    /// Returns the port of the relay that already leads there; it may be just beginning.
    private static func port(in path: String) throws -> String {
        for _ in 0..<200 {
            if let port = LauncherFile.firstLine(path) { return port }
            MonotonicClock.sleep(milliseconds: 50)
        }
        throw LauncherError(
            .unreachable,
            "another 'aviary console' has not reached the server within 10 s")
    }

    /// Returns when the relay is of no use any more.
    private static func keep(
        _ relay: PortRelay?, _ examination: RelayedExamination, for server: ServerSpec,
        of folder: EnsembleFolder
    ) {
        let interruption = Interruption()
        var lastUse = MonotonicClock.seconds()
        var lastCheck = lastUse
        while !interruption.wait(milliseconds: 1000), !folder.isGone {
            let now = MonotonicClock.seconds()
            let isInUse = relay?.isInUse ?? examination.isWatched
            if isInUse { lastUse = now }
            // Without a port, only the answer to the findings tells whether a page is open.
            if isInUse || relay == nil { examination.renew() }
            if now - lastUse > idleSecondsMax { break }
            guard now - lastCheck > secondsBetweenChecks else { continue }
            lastCheck = now
            // The server can have moved. One that is only stopped comes back.
            let present = (try? folder.load())??.servers.first { $0.id == server.id }
            if present?.host != server.host || present?.ports.admin != server.ports.admin { break }
        }
        relay?.close()
    }
}
