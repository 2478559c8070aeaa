import ArgumentParser
import Ensembles
import Formats
import Messages
import ServerHosts
import SystemCalls

/// The servers that a command acts on, and the report of the result.
struct ServerOptions: ParsableArguments {
    @OptionGroup var ensemble: EnsembleOptions
    @OptionGroup var output: OutputOptions

    @Argument(
        help: ArgumentHelp("The servers, by id or host.", valueName: "ids"), completion: .serverIDs)
    var words: [String]

    /// Returns the ensemble and the ids; throws if it lacks one of the servers.
    func find() throws -> (ensemble: ManagedEnsemble, ids: [Int]) {
        let found = try ensemble.find()
        return (found, try found.ids(of: words))
    }

    /// Does the same for a command that takes servers out of service, and so accepts no former id.
    func find(toStopBy subcommand: Remedy.Subcommand) throws -> (
        ensemble: ManagedEnsemble, ids: [Int]
    ) {
        let found = try ensemble.find()
        let ids = try found.state.presentServers(words, for: subcommand)
        try found.checkIDs(ids)
        return (found, ids)
    }

    /// Sends a signal to each server, and reports those that do not run.
    func send(_ signal: Signal, _ done: String, to ids: [Int], of found: ManagedEnsemble) throws {
        var missed: [Int] = []
        for server in found.servers where ids.contains(server.server.id) {
            let id = server.server.id
            // Without the hold, a supervisor would replace a paused server.
            if signal == .stop, try ServerProcess(server).signal(.probe) {
                do { try found.folder.store.update { $0.holds[id] = .paused } } catch {
                    // The update is in force if only its second copy has failed.
                    guard try found.folder.state.holds[id] == .paused else { throw error }
                    Program.note("warning: " ++ LauncherError(describing: error).message)
                }
            }
            if try !ServerProcess(server).signal(signal) {
                missed.append(id)
            } else if signal != .stop {
                try found.folder.store.update { $0.holds[id] = nil }
            }
        }
        let unreachable = found.unreachable(among: missed)
        report(found, ids.filter { !missed.contains($0) }, done)
        guard missed.isEmpty else {
            guard unreachable.isEmpty else {
                throw LauncherError(.unreachable, unreachable.joined(separator: "\n  "))
            }
            let names = missed.map(String.init)
            guard signal != .kill else {
                return Program.note("server \(names.joined(separator: ", ")) was not running")
            }
            throw LauncherError(
                "server \(names.joined(separator: ", ")) of \(found.folder.name) does not "
                    ++ "run. '\(run: .start, names.joined(separator: " "))' starts it")
        }
    }

    /// Throws a complaint about servers that ended right after their start.
    func checkAlive(
        _ ensemble: ManagedEnsemble, _ started: [Int]
    ) throws {
        let ended = ensemble.endedAtOnce(started)
        guard !ended.isEmpty else { return }
        for server in ensemble.servers where ended.contains(server.server.id) {
            Program.note("server \(server.server.id): " ++ MergedLog.reason(of: server))
        }
        let names = ended.map(String.init).joined(separator: " ")
        throw LauncherError(
            "these servers of \(ensemble.folder.name) stopped right after their start: "
                ++ "\(names). The reason is above. '\(run: .logs, names)' shows the whole log")
    }

    /// Shows the result, one line for each server.
    func report(_ ensemble: ManagedEnsemble, _ changed: [Int], _ done: String) {
        let name = ensemble.folder.name
        if output.json {
            Program.show(
                JSONValue.fields([
                    "ensemble": .string(name), "did": .string(done),
                    "servers": .list(changed.map { .integer($0) }),
                ]).text)
            return
        }
        for id in changed { Program.show("server \(id) of \(name): \(done)") }
    }
}

extension ManagedEnsemble {
    /// Runs `body`, which starts these servers.
    ///
    /// If it fails, those that were stopped and do not run count as stopped again, so that no
    /// supervisor replaces them.
    func keepingStopped(_ ids: [Int], _ body: () async throws -> Void) async throws {
        let stopped = stoppedIDs.filter(ids.contains)
        do { try await body() } catch {
            let ended = servers.filter {
                stopped.contains($0.server.id) && $0.host.problem == nil
                    && ServerProcess($0).pid == nil
            }
            _ = try? stop(ended.map(\.server.id))
            throw error
        }
    }

    /// Returns the ids of the servers that these words mean; throws if one is missing.
    func ids(of words: [String]) throws -> [Int] {
        let ids = try state.servers(named: words)
        try checkIDs(ids)
        return ids
    }

    /// Throws a complaint about ids that no server has.
    func checkIDs(_ ids: [Int]) throws {
        let known = servers.map(\.server.id)
        let unknown = ids.filter { !known.contains($0) }
        for id in unknown {
            guard let place = state.formerPlace(of: id) else { continue }
            throw LauncherError(
                .misused,
                "server \(id) was removed from \(folder.name) permanently. Its files are "
                    ++ "in \(place). '\(run: .add, "--ensemble", folder.name)' starts a new "
                    ++ "server with a new id")
        }
        guard unknown.isEmpty else {
            let names = unknown.map(String.init).joined(separator: ", ")
            throw LauncherError(
                .misused,
                "there is no server \(names) in \(folder.name), only "
                    ++ "\(known.map(String.init).joined(separator: ", "));  '\(run: .status)' shows them"
            )
        }
    }
}

extension CompletionKind {
    /// The ids of the servers of the ensemble that the typed words name.
    static let serverIDs = CompletionKind.custom { words, _, _ in
        let naming = zip(words, words.dropFirst()).filter {
            ["-e", "--ensemble", "--dir"].contains($0.0)
        }
        guard let options = try? EnsembleOptions.parse(naming.flatMap { [$0, $1] }) else {
            return []
        }
        return (try? options.place.home.find(options.name).state.spec)?.servers.map {
            String($0.id)
        }
            ?? []
    }
}
