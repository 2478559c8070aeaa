package import Ensembles
package import GuardedCommands
import Messages
import ServerHosts
package import Specs
import Storage
import SystemCalls

/// One run of `aviary test`: a command, with an ensemble of its own.
package struct TestRun {
    private let context: GuardContext
    /// The seed of the faults; nil for a run without faults.
    private let chaos: UInt64?
    private let temporary: TemporaryEnsemble
    private let links: ServerLinks?
    private let spec: EnsembleSpec
    /// Keeps other tests from the ports of a server that the command has stopped.
    private let marks = PortMarks()

    /// Call this before the program opens any file.
    package static func prepare() {
        ProcessEnvironment[PassingFiles.variable] = "1"
        // The command must get what this process got, such as the pipe of `<(generate)`.
        GuardedGroup.prepare()
    }

    /// Creates the folder for the servers of a spec, or for `count` servers; `remove` must follow.
    package init(_ desired: EnsembleSpec?, count: Int, chaos: UInt64?, _ context: GuardContext)
        throws
    {
        if let desired, desired.runtime != .process {
            let message: Message = """
                \(run: .test) starts the servers as processes of this machine: write 'runtime: \
                process' into the spec, or nothing
                """
            throw LauncherError(.wrong, message)
        }
        (self.context, self.chaos) = (context, chaos)
        temporary = try TemporaryEnsemble(context)
        links = chaos == nil ? nil : TestRun.links(for: desired)
        spec = desired ?? EnsembleSpec.local(name: TemporaryEnsemble.name, count: count)
    }

    /// Stops the servers, and deletes their data.
    package func remove() { temporary.remove() }

    /// Returns what can part the servers of a spec; nil if nothing can.
    private static func links(for spec: EnsembleSpec?) -> ServerLinks? {
        let isEncrypted = (spec?.config ?? []).contains {
            $0.key == "sslQuorum" || $0.key.hasPrefix("quorum.auth")
        }
        let isLocal = (spec?.servers ?? []).allSatisfy {
            ["localhost", "127.0.0.1"].contains($0.host)
        }
        return isLocal && !isEncrypted && spec?.tlsStage ?? .off == .off ? ServerLinks() : nil
    }

    /// Starts the servers, and waits for at most `timeout` seconds until they are ready.
    package func start(timeout: Double, isInterrupted: () -> Bool) throws -> ManagedEnsemble {
        var spec = spec
        spec.name = TemporaryEnsemble.name
        for index in spec.servers.indices {
            // A spec may name the data of real servers, and several tests may use it at once.
            (spec.servers[index].dataDir, spec.servers[index].dataLogDir) = (nil, nil)
            spec.servers[index].arePortsChosen = false
        }
        // The data is deleted at the end, so it must not survive a loss of power.
        var defaults = [ConfigEntry(key: "forceSync", value: "no")]
        if chaos == nil {
            // Many ensembles may share the processor. Their leaders are then silent now and then, and
            // elections would only add to the load.
            defaults.append(ConfigEntry(key: "aviary.leaderTimeoutMs", value: "2000"))
        }
        spec.config += defaults.filter { entry in
            !spec.config.contains { $0.key == entry.key }
        }
        var ensemble = try ManagedEnsemble(
            spec.closedByDefault(), in: temporary.home.folder(spec.name), binary: context.program())
        ensemble.detour = links
        _ = try ChangeLock.beginning(ensemble.folder, for: "test") { try ensemble.start() }
        marks.add(ensemble.spec.servers.flatMap(\.ports.all))
        let (isReady, status) = ensemble.wait(seconds: timeout) {
            $0.isReady
        } while: { status in
            ProcessEnding.reap()
            return !isInterrupted() && status.servers.allSatisfy { $0.pid != nil }
        }
        guard !isReady else { return ensemble }
        if isInterrupted() { throw LauncherError(.interrupted, "interrupted") }
        for (server, row) in zip(ensemble.servers, status.servers) where row.mode == nil {
            context.note("server \(row.id): \(MergedLog.reason(of: server))")
        }
        throw LauncherError(
            .unreachable,
            "the servers are not ready: \(status.missing ?? "a server is late")")
    }

    /// Runs the command to its end, and returns its exit code; if this process is killed, the command ends too.
    ///
    /// Without `showsFaults`, the faults are shown only at the end, and only if the command fails.
    package func perform(
        _ command: [String], with ensemble: ManagedEnsemble, showsFaults: Bool
    ) throws -> Int32 {
        let home = temporary.home.path
        var faults = try chaos.map {
            try FaultDriver(
                $0, ensemble, links, mark: home + "/.faults", isLoud: showsFaults,
                show: context.note)
        }
        var variables =
            ConnectVariables.all(ensemble.spec.connectString)
            + ["AVIARY_HOME=\(home)", "\(PassingFiles.variable)="]
            + (faults.map { ["AVIARY_FAULTS=\($0.mark)"] } ?? [])
        if ensemble.spec.hasOwnCA {
            let name = ensemble.spec.applications?.all.first?.name ?? "test"
            _ = try CertificateKeeper(ensemble.folder).issue(
                client: name, lifetime: Int64(TLSSpec.usualLifetime), to: home + "/.tls")
            variables.append("ZOOKEEPER_TLS=\(home)/.tls")
        }
        let group = try GuardedGroup(endsAll: true, context)
        var nextLook = 0.0
        let code = group.runBlocking(command, adding: variables) {
            // The command may add servers.
            if MonotonicClock.seconds() >= nextLook {
                marks.add((try? ensemble.folder.state.spec)?.servers.flatMap(\.ports.all) ?? [])
                nextLook = MonotonicClock.seconds() + 0.1
            }
            guard chaos != nil else { return }
            ProcessEnding.reap()
            faults?.proceed()
        }
        faults?.mend()
        if let chaos, code != 0 { faults?.report(seed: chaos) }
        return code
    }
}
