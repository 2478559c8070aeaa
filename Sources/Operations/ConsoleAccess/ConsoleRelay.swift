import Configuration
package import Ensembles
import Messages
import ServerHosts
import ServerProbes
import Specs
import SystemCalls

/// The background process that leads a port of this machine to a console that it cannot reach directly.
///
/// It ends when no browser has used it for ten minutes, or when the server has moved. While a browser uses
/// it, it tells the console what the doctor finds. With `isOnlyForFindings` it opens no port.
package enum ConsoleRelay {
    /// Seconds until it must have reached the server.
    private static let timeout = 30.0
    private static let idleSecondsMax = 600.0
    private static let secondsBetweenChecks = 30.0

    /// Starts `aviary console-relay`, or finds the one that runs; returns its port.
    static func start(
        to port: Int, of server: Int, _ folder: EnsembleFolder, binary: String,
        isOnlyForFindings: Bool = false
    ) throws -> Int {
        let pipe: (read: CInt, write: CInt)
        do { pipe = try Descriptor.makePipe() } catch { throw LauncherError("pipe: \(error)") }
        defer { Descriptor.close(pipe.read) }
        let home = folder.path.dropLast(folder.name.count + 1)
        var words = [
            "console-relay", String(server), String(port), "--ensemble", folder.name, "--dir",
            home.isEmpty ? "/" : String(home),
        ]
        if isOnlyForFindings { words.append("--only-findings") }
        do {
            defer { Descriptor.close(pipe.write) }
            _ = try Processes.spawn(binary, words, [(pipe.write, 1), (pipe.write, 2)])
        } catch { throw LauncherError("\(binary): \(error)") }
        let answer = firstLine(pipe.read)
        guard let port = Int(answer) else {
            let reason = answer.hasPrefix("aviary: ") ? String(answer.dropFirst(8)) : answer
            throw LauncherError(
                .unreachable,
                reason.isEmpty ? "the console cannot be reached within \(Int(timeout)) s" : reason)
        }
        return port
    }

    /// Reads a line; returns what there is at the end of the input, or when time is up.
    private static func firstLine(_ descriptor: CInt) -> String {
        let end = MonotonicClock.seconds() + timeout
        var received: [UInt8] = []
        while !received.contains(UInt8(ascii: "\n")), received.count < 1 << 16 {
            let left = end - MonotonicClock.seconds()
            guard left > 0, !Descriptor.wait(toRead: [descriptor], seconds: left).isEmpty,
                let chunk = try? Descriptor.read(descriptor, count: 4096), !chunk.isEmpty
            else { break }
            received += chunk
        }
        return String(decoding: received.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
    }

    // MARK: The process itself

    /// Runs the relay, unless another one leads there, and tells `announce` the port.
    ///
    /// `waitForStop` waits for a second, and returns true if the relay must end.
    package static func run(
        to port: Int, of server: Int, _ ensemble: ManagedEnsemble, isOnlyForFindings: Bool,
        announce: (String) -> Void, waitForStop: () -> Bool
    ) throws {
        guard let folder = ensemble.servers.first(where: { $0.server.id == server }) else {
            throw LauncherError(.unreachable, "\(ensemble.folder.name) has no server \(server)")
        }
        let path = "\(ensemble.folder.path)/\(isOnlyForFindings ? "findings" : "console")-\(server)"
        let lock: FileLock?
        do { lock = try FileLock(path, seconds: 0) } catch {
            throw LauncherError("\(path): \(error)")
        }
        guard let lock else { return announce(try runningPort(in: path)) }
        defer { lock.release() }
        let relay = isOnlyForFindings ? nil : try relay(to: port, of: folder, in: ensemble.folder)
        Descriptor.overwrite(lock.descriptor, with: "\(relay?.port ?? port)\n")
        announce(String(relay?.port ?? port))
        var target = (server: folder, port: port)
        while keep(
            relay,
            RelayedExamination(of: ensemble.folder, for: target.server.server.id, at: target.port),
            for: target.server, of: ensemble.folder, waitForStop),
            let spec = try? ensemble.folder.state.spec
        {
            let all = ServerFolder.all(of: spec, in: ensemble.folder.path)
            guard
                case (let other, let port?)? = zip(all, ConsolePlace.ports(of: all)).first(where: {
                    $1 != nil
                })
            else { continue }
            target = (other, port)
            relay?.lead(to: port, at: other.adminHost, of: other)
        }
        relay?.close()
    }

    private static func relay(to port: Int, of folder: ServerFolder, in home: EnsembleFolder) throws
        -> PortRelay
    {
        let server = folder.server.id
        // A spec can name a super user of its own.
        let named = folder.settings.access.superDigest
        let ofSpec = named == (try? home.state.credential)?.digest ? nil : named
        let relay = try PortRelay(to: port, at: folder.adminHost, of: folder) { claim in
            // The time to compare digests tells nothing about the password.
            let digest = OperatorCredential(authentication: claim).digest
            return digest == ofSpec || digest == (try? home.state.credential)?.digest
        }
        guard let relay else {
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
    private static func runningPort(in path: String) throws -> String {
        for _ in 0..<200 {
            if let port = LauncherFile.firstLine(path) { return port }
            MonotonicClock.sleep(milliseconds: 50)
        }
        throw LauncherError(
            .unreachable,
            "another '\(run: .console)' has not reached the server within 10 s")
    }

    /// Returns false when the relay is of no use any more, and true if a browser needs another server.
    private static func keep(
        _ relay: PortRelay?, _ examination: RelayedExamination, for files: ServerFolder,
        of folder: EnsembleFolder, _ waitForStop: () -> Bool
    ) -> Bool {
        let server = files.server
        var lastUse = MonotonicClock.seconds()
        var lastCheck = lastUse, lastProbe = lastUse
        let stage = (try? folder.state.spec)?.tlsStage
        while !waitForStop(), !folder.store.isGone {
            let now = MonotonicClock.seconds()
            let isInUse = relay?.isInUse ?? examination.isWatched
            if isInUse { lastUse = now }
            // Without a port, only the answer to the findings tells whether a page is open.
            if isInUse || relay == nil { examination.renew() }
            if now - lastUse > idleSecondsMax { break }
            if isInUse, relay != nil, now - lastProbe > 3,
                (try? folder.state.spec)?.tlsStage == stage
            {
                if ProbeAddress.ask("srvr", [files.clientPlace]) == [nil] { return true }
                lastProbe = now
            }
            guard now - lastCheck > secondsBetweenChecks else { continue }
            lastCheck = now
            // The server can have moved. One that is only stopped comes back.
            let spec = try? folder.state.spec
            let present = spec?.servers.first { $0.id == server.id }
            if spec?.tlsStage != stage { break }
            if present?.host != server.host || present?.ports.admin != server.ports.admin { break }
        }
        return false
    }
}
