// Stops servers, and removes what they leave behind. Nothing is removed while its server may still
// run.

import EnsemblePlan
package import Messages
internal import ServerHosts
import Specs
internal import Storage
import SystemCalls

extension ManagedEnsemble {
    /// Stops servers cleanly, and kills those that have not ended after ten seconds.
    ///
    /// A mark tells supervisors that the servers must stay stopped, unless they are only
    /// `restarting`; with `purging`, they can do without it. While the servers end, `goesOn` is called with the number of those that still
    /// run. If it returns false, they are left to end by themselves.
    ///
    /// - Returns: The ids of the servers that ran and have ended.
    /// - Throws: An error that names the servers that still run, or may still run.
    @discardableResult
    package func stop(
        _ ids: [Int]? = nil, restarting: Bool = false, purging: Bool = false,
        while goesOn: (Int) -> Bool = { _ in true }
    ) throws -> [Int] {
        let chosen = servers.filter { ids?.contains($0.server.id) ?? true }
        chosen.connect()
        for server in chosen { try ServerProcess(server).signal(.probe) }
        // A full disk must not keep the servers running, so its error comes last.
        let marking = Result { if !restarting { try markStopped(chosen, areAll: ids == nil) } }
        let running = chosen.map(ServerProcess.init).filter { $0.pid != nil }
        for process in running {
            try process.signal(.resume)
            try process.signal(.terminate)
        }
        let end = MonotonicClock.seconds() + 10
        while MonotonicClock.seconds() < end {
            ProcessEnding.reap()
            let left = running.count { $0.pid != nil }
            if left == 0 { break }
            guard goesOn(left) else { return running.filter { $0.pid == nil }.map(\.id) }
            MonotonicClock.sleep(milliseconds: 10)
        }
        for process in running { try process.signal(.kill) }
        // Wait until the processes are gone, so that the next start does not find them.
        for _ in 0..<200 where running.contains(where: { $0.pid != nil }) {
            ProcessEnding.reap()
            MonotonicClock.sleep(milliseconds: 10)
        }
        ProcessEnding.reap()
        try requireStopped(chosen)
        if !purging { try marking.get() }
        return running.map(\.id)
    }

    /// Throws if a supervisor would start one of these servers, because neither the state nor its host has a mark.
    func markStopped(_ chosen: [ServerFolder], areAll: Bool) throws {
        let unmarked = chosen.filter { server in
            if areAll, state.hasBegun {
                // A new disk has no folder for the mark yet, and a restore needs stopped servers.
                try? LauncherFile.makeDirectory(server.ensemblePath, in: server.fileSystem)
                try? server.fileSystem.makeDirectory(server.path)
            }
            defer { server.host.keepStopped(server) }
            return (try? LauncherFile.write("", to: server.stoppedPath, in: server.fileSystem))
                == nil
        }
        do {
            try folder.store.update { for each in chosen { $0.holds[each.server.id] = .stopped } }
        } catch {
            guard let id = unmarked.first?.server.id else { return }
            throw LauncherError(
                "server \(id) is stopped, but a supervisor would start it again: "
                    ++ LauncherError(describing: error).message)
        }
    }

    /// Lets supervisors look after a stopped server again; returns whether it was stopped.
    @discardableResult
    func release(_ server: ServerFolder) throws -> Bool {
        let (id, isMarked) = (server.server.id, server.isStoppedOnPurpose)
        let hold = try folder.state.holds[id]
        if isMarked { try server.fileSystem.remove(server.stoppedPath) }
        if hold != nil, hold == .stopped || ServerProcess(server).pid == nil {
            try folder.store.update { $0.holds[id] = nil }
        }
        return isMarked || hold == .stopped
    }

    /// Throws if any of these servers runs, or if its host does not answer.
    func requireStopped(_ chosen: [ServerFolder]) throws(LauncherError) {
        let left = chosen.map(ServerProcess.init).compactMap { process in
            process.pid.map { (id: process.id, pid: $0) }
        }
        guard left.isEmpty else {
            throw LauncherError(
                left.map { "server \($0.id) of \(folder.name) still runs (process \($0.pid))" }
                    .joined(separator: ", ")
                    + ": it was told to stop, and killed ten seconds later. It probably waits for a "
                    + "disk. To see what it waits for, type on its host: 'ps -o "
                    + "pid,stat,wchan,args -p PID'. Then type the same again")
        }
        let unreachable = unreachable(among: chosen.map(\.server.id))
        guard unreachable.isEmpty else {
            throw LauncherError(
                .unreachable,
                "some servers of \(folder.name) could not be stopped, because their hosts do "
                    + "not answer (the others are stopped):\n  "
                    + unreachable.joined(separator: "\n  "))
        }
    }

    /// The directories with data that the spec names, for its own servers and for former ones.
    package var chosenDirectories: (own: [String], former: [String]) {
        func withData(_ all: [ServerSpec]) -> [String] {
            Set(all.flatMap { [$0.dataDir, $0.dataLogDir] }.compactMap(\.self)).sorted()
                .filter { (try? POSIXFileSystem().exists($0 + "/version-2")) ?? false }
        }
        let own = withData(spec.servers)
        return (own, withData(state.former).filter { !own.contains($0) })
    }

    /// Removes an ensemble whose first start has failed, so that it is not listed.
    ///
    /// The files stay if any server has data: that data existed before the start.
    func forgetBeginning() {
        let fileSystem = POSIXFileSystem()
        let hasData = servers.contains { server in
            [server.dataDirectory, server.server.dataLogDir].compactMap { $0 }.contains {
                (try? fileSystem.exists($0 + "/version-2")) ?? true
            }
        }
        guard !folder.store.isGone, (try? stop()) != nil, !hasData,
            !Self.hasHistory(below: folder.path)
        else { return }
        dismantle()
        try? folder.store.purge()
    }

    /// Whether a folder may have a log or a snapshot at any depth, also of a server that no spec names.
    private static func hasHistory(below path: String) -> Bool {
        guard let status = FileStatus(path, followingLink: false) else { return true }
        guard status.kind == .directory else { return false }
        guard let names = try? POSIXFileSystem().list(path) else { return true }
        return names.contains {
            $0.hasPrefix("log.") || $0.hasPrefix("snapshot.") || hasHistory(below: "\(path)/\($0)")
        }
    }

    /// Returns the reasons why hosts cannot be reached, one line each.
    ///
    /// `ids` limits the result to the hosts of these servers.
    package func unreachable(among ids: [Int]? = nil) -> [String] {
        let chosen = servers.filter { ids?.contains($0.server.id) ?? true }
        var lines: [String] = []
        for problem in chosen.compactMap(\.host.problem) where !lines.contains(problem) {
            lines.append(problem)
        }
        return lines
    }

    /// Whether a command has stopped all servers.
    ///
    /// Dead servers do not count: a change starts them again.
    package var isStopped: Bool {
        servers.connect()
        return servers.allSatisfy { $0.isStoppedOnPurpose && ServerProcess($0).pid == nil }
    }

    /// The servers that do not run because a command has stopped them.
    package var stoppedIDs: [Int] {
        servers.connect()
        return servers.filter {
            ($0.isStoppedOnPurpose || state.holds[$0.server.id] == .stopped)
                && ServerProcess($0).pid == nil
        }.map(\.server.id)
    }

    /// Throws if a server could not start again after a stop.
    package func requireRestartable(_ id: Int) throws(LauncherError) {
        guard let server = servers.first(where: { $0.server.id == id }) else { return }
        try server.requireProgram()
        try server.host.require(server.server.binary ?? spec.image ?? binary)
        // A start writes files that a running server does not need.
        let path = server.path + "/start-trial"
        defer { try? server.fileSystem.remove(path) }
        do {
            try LauncherFile.write(server.stamp + server.stamp, to: path, in: server.fileSystem)
        } catch {
            guard error.code != .notFound, server.host.problem == nil else { return }
            throw LauncherError(
                "server \(id) was not stopped, because it could not start again: "
                    ++ LauncherError(describing: error).message)
        }
    }

    /// Removes what stopped servers leave behind, such as containers, but never their data.
    package func dismantle() {
        for (_, group) in Dictionary(grouping: servers, by: { ObjectIdentifier($0.host) }) {
            group.first?.host.dismantle(group)
        }
    }
}
