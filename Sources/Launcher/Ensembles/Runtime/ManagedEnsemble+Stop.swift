// Stops servers, and removes what they leave behind. Nothing is removed while its server may still
// run.

import EnsemblePlan
import Messages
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
    private func markStopped(_ chosen: [ServerFolder], areAll: Bool) throws {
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

    /// Throws if any of these servers runs, or if its host does not answer.
    private func requireStopped(_ chosen: [ServerFolder]) throws(LauncherError) {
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

    /// Removes the ensemble with all its data.
    ///
    /// - Returns: One line for everything that stays, with the reason.
    package func purge() throws -> [String] {
        // A running server still needs its files.
        try requireStopped(servers)
        var left: [String] = []
        for server in servers { left += try server.purgeDirectories(of: state.identity) }
        for server in servers where server.ensemblePath != folder.path {
            try (server.fileSystem as? any TreeRemover)?.removeTree(server.ensemblePath)
        }
        let hosts = Set(spec.servers.map(\.host))
        for former in state.former where spec.runtime == .ssh && !hosts.contains(former.host) {
            let path = ServerFolder(former, of: spec, in: folder.path).ensemblePath
            left.append(
                "The former host \(former.host) may still have data of server \(former.id) in \(path)"
            )
        }
        try folder.store.purge()
        return left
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
        guard !folder.store.isGone, (try? stop()) != nil, !hasData else { return }
        dismantle()
        try? folder.store.purge()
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

    /// Removes what stopped servers leave behind, such as containers, but never their data.
    package func dismantle() {
        for (_, group) in Dictionary(grouping: servers, by: { ObjectIdentifier($0.host) }) {
            group.first?.host.dismantle(group)
        }
    }
}

extension ServerFolder {
    /// Removes the server's data from the directories that the spec names, if the data belongs to
    /// the server.
    ///
    /// - Returns: One line for everything that stays, with the reason.
    fileprivate func purgeDirectories(of ensemble: String?) throws -> [String] {
        var left: [String] = []
        for directory in Set([server.dataDir, server.dataLogDir].compactMap { $0 }).sorted() {
            guard try fileSystem.exists(directory) else { continue }
            let owner = try DataIdentity.read(in: directory, of: fileSystem)
            let isOurs =
                owner.map { $0.ensemble == ensemble && $0.server.number == server.id } ?? false
            guard isOurs, ensemble != nil else {
                let hasData = try fileSystem.exists(directory + "/version-2")
                if hasData {
                    left.append(
                        "\(directory) of server \(server.id) stays: nothing in it proves that it "
                            + "belongs to this ensemble")
                }
                continue
            }
            try FileTree.removeIfThere(directory + "/version-2", of: fileSystem)
            // The data of former servers in this place.
            for name in try fileSystem.list(directory)
            where name.wholeMatch(of: /removed-\d+-[0-9a-f]+/) != nil {
                try FileTree.removeIfThere("\(directory)/\(name)", of: fileSystem)
            }
            let own = ["myid", "initialize", DataIdentity.fileName] + ClientRecordFile.names
            for name in own + [BackupReport.noteName, ManagedEnsemble.heartbeatName] {
                try FileTree.removeIfThere("\(directory)/\(name)", of: fileSystem)
            }
        }
        return left
    }
}
