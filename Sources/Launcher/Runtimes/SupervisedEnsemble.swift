package import Ensembles
package import Messages
package import Reconciler
import ServerHosts
import ServerProbes
import Specs
import SystemCalls

/// An ensemble of this launcher, as a supervisor sees it.
package final class SupervisedEnsemble: SupervisedServers {
    /// The ensemble, with the servers of the last observation.
    package private(set) var ensemble: ManagedEnsemble

    /// The processes of the containers; a look at them costs far less than a question to the engine.
    private var containers: [Int: Int32] = [:]
    private var nextInventory = 0.0
    private var nextRenewal = 0.0
    private var lastFailure: Message?
    /// The servers whose hosts have been away, so that they may have missed a change.
    private var absentees: Set<Int> = []

    package init(_ ensemble: ManagedEnsemble) { self.ensemble = ensemble }

    /// Renews the certificates of `tls: auto` that are due, and tells each failure once.
    package func renewCertificates(tell: @escaping (Message) -> Void) {
        guard MonotonicClock.seconds() >= nextRenewal else { return }
        let keeper = CertificateKeeper(ensemble.folder, tell: tell)
        var failure: Message?
        do { try keeper.tend() } catch { failure = LauncherError(describing: error).message }
        if let failure, failure != lastFailure {
            tell("certificates cannot be renewed: \(failure)")
        }
        (lastFailure, nextRenewal) = (failure, MonotonicClock.seconds() + keeper.interval)
    }

    /// Gives a server the settings that the others have got while its host was away.
    ///
    /// A host with a systemd unit starts its server with the old files.
    package func updateReturned(tell: (Message) -> Void) throws {
        for server in ensemble.servers
        where server.host.isRemote && server.host.problem != nil
            && absentees.insert(server.server.id).inserted
        {
            tell("the host of server \(server.server.id) does not answer")
        }
        func isRunning(_ server: ServerFolder) -> Bool { ServerProcess(server).pid != nil }
        guard
            ensemble.servers.contains(where: { absentees.contains($0.server.id) && isRunning($0) }),
            try ensemble.folder.state.wanted == nil
        else { return }
        try ensemble.exclusively(for: "up") { ensemble in
            let running = ensemble.servers.filter(isRunning)
            for server in running where absentees.contains(server.server.id) {
                let (id, pending) = (server.server.id, server.pendingChanges)
                // What all servers lack is a matter for `apply`.
                if !pending.isEmpty, running.contains(where: \.pendingChanges.isEmpty) {
                    guard ensemble.status().quorum(without: [id]).mayFail != nil else { continue }
                    absentees.remove(id)
                    try ensemble.requireRestartable(id)
                    tell(
                        "server \(id) is back with old settings, and restarts with the present ones"
                    )
                    try ensemble.stop([id], restarting: true)
                    do { _ = try ensemble.start(id) } catch {
                        tell(
                            "server \(id) is down, because it did not start with the present settings: "
                                ++ LauncherError(describing: error).message)
                    }
                    return
                }
                absentees.remove(id)
            }
        }
    }

    /// Reads the state again, before a pass.
    package func refresh() throws {
        let before = ensemble.spec
        try ensemble.refresh()
        if ensemble.spec != before { containers = [:] }
    }

    package var isChanging: Bool { ensemble.isChanging }

    package func instances() -> [Int: InstanceState]? {
        guard !ensemble.folder.store.isGone else { return nil }
        if containers.count == ensemble.spec.servers.count,
            MonotonicClock.seconds() < nextInventory,
            containers.values.allSatisfy({ ProcessUsage.of($0) != nil })
        {
            return containers.mapValues { _ in .running }
        }
        (containers, nextInventory) = ([:], MonotonicClock.seconds() + 15)
        ProcessEnding.reap()
        var states: [Int: InstanceState] = [:]
        for server in ensemble.servers {
            let pid = ServerProcess(server).pid
            if ensemble.spec.runtime == .docker { containers[server.server.id] = pid }
            states[server.server.id] =
                pid != nil
                ? .running
                : server.isStoppedOnPurpose
                    ? .stopped
                    : server.host.problem != nil
                        ? .unreachable
                        : ensemble.state.holds[server.server.id] == .stopped
                            ? .stopped : .crashed
        }
        return states
    }

    package func ending(of id: Int) -> Message {
        ensemble.servers.first { $0.server.id == id }?.endingText ?? ""
    }

    package func revive(_ id: Int) throws(LauncherError) {
        do {
            try ensemble.exclusively(for: "up") { ensemble in
                let server = ensemble.servers.first { $0.server.id == id }
                if server?.isStoppedOnPurpose == false, ensemble.state.holds[id] != .stopped {
                    _ = try ensemble.start(id)
                }
            }
        } catch { throw LauncherError(describing: error) }
    }
}
