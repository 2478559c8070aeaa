import AviaryJute
import AviaryRecords
import Configuration
import Dispatch
import NIOCore
import ServerCore
import Storage
import SystemCalls

// New values of `LiveKeys`, and new JAAS users: from a launcher, from a pod, or at a signal from zoo.cfg.
extension RunningServer {
    func reloadAtSignal(
        _ host: EventLoopFuture<NIOLoopBound<ReplicaHost>>
    ) -> [any DispatchSourceSignal] {
        let this = UncheckedBox(self)
        let serverLog = serverLog
        return SignalSources.start(ServerProcess.survivedSignals.map(\.number)) { number in
            guard number != Signal.quit.number else {
                let text = "SIGQUIT: Aviary has no thread dump. 'aviary top' shows what it does"
                return serverLog.write(.info, text)
            }
            host.whenSuccess { _ = this.value.reload(nil, $0.value) }
        }
    }

    /// Looks for the requests of a launcher, if one has started this server.
    func offerReloads(_ host: ReplicaHost) {
        host.reload = { [unowned self, unowned host] in reload($0, host) }
        let names = ReloadFiles(beside: files.path)
        guard FileChange.nanoseconds(names.stamp) != nil else { return }
        // The launcher has given up a request from before this start.
        try? fileSystem.remove(names.request)
        note(present.loginChecksum, in: names.offer)
        let both = UncheckedBox((server: self, host: host))
        host.loop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(200)) { _ in
            guard FileChange.nanoseconds(names.request) != nil else { return }
            both.value.server.answer(names, both.value.host)
        }
    }

    private func answer(_ names: ReloadFiles, _ host: ReplicaHost) {
        guard let text = try? ServerFiles.content(of: names.request, in: fileSystem) else { return }
        let logins: String?
        // With the former logins, a removed password would stay valid. Without an answer, the server is restarted.
        do { logins = try ServerFiles.content(of: names.logins, in: fileSystem) } catch { return }
        if let refusal = reload(text, logins: logins, host) {
            // A request that is gone without a refusal means success.
            guard note(refusal, in: names.refusal) else { return }
        }
        try? fileSystem.remove(names.request)
    }

    @discardableResult
    private func note(_ text: String, in path: String) -> Bool {
        let bytes = Array(text.utf8)
        return (try? fileSystem.open(path, .replace).write(bytes.rawSpan, at: 0)) != nil
    }

    /// Takes the live keys of `wanted`, or of zoo.cfg; returns the reason if it has changed nothing.
    private func reload(_ wanted: String?, logins: String? = nil, _ host: ReplicaHost) -> String? {
        host.tell { $0.announce(isBusy: true, $1) }
        defer { host.tell { $0.announce(isBusy: false, $1) } }
        do {
            guard let saved = try ServerFiles.content(of: files.path, in: fileSystem) else {
                throw problem("there is no such file")
            }
            let options = wanted == nil ? try readAsAtStart(saved) : present.options
            let next = try checked(wanted ?? saved, options, logins: logins)
            if let wanted { try save(LiveKeys.text(saved, withThoseOf: wanted)) }
            adopt(next, host)
            return nil
        } catch {
            serverLog.write(.warning, "The settings stay as they are: \(error)")
            return String(describing: error)
        }
    }

    private func problem(_ message: String) -> ConfigurationProblem {
        ConfigurationProblem(.error, message, file: files.path, line: nil)
    }

    /// Checks all of zoo.cfg and the scripts beside it, logs what has no effect now, and returns the options.
    private func readAsAtStart(_ text: String) throws -> ServerEnvironment {
        var options = files.environment
        let ofScripts = ServerFiles.source(beside: files.path, into: &options, in: fileSystem)
        options.isExplained = true
        options.isStart = true
        let parsed = ServerConfiguration.parse(text, file: files.path, environment: options)
        let problems = ofScripts + parsed.problems
        if let first = problems.first(where: { $0.severity == .error }) { throw first }
        for problem in problems { serverLog.write(.warning, problem.description) }
        let old = files.options.values(with: PropertiesFile(FileText.decode(files.text)).entries)
        let new = options.values(with: parsed.configuration.entries)
        let waiting = Self.changes(old, new) { key in
            // The server itself moves these keys to the dynamic file.
            let isMoved =
                key == "dynamicConfigFile"
                || new[key] == nil
                    && (Membership.isKey(key) || key == "peerType" || key.hasPrefix("clientPort"))
            return !LiveKeys.contains(key) && !(isMoved && files.configuration.reconfigEnabled)
        }
        if !waiting.isEmpty {
            serverLog.write(
                .warning, "These changes wait for a restart: \(waiting.joined(separator: ", "))")
        }
        return options
    }

    private static func changes(
        _ old: [String: String], _ new: [String: String], of isMeant: (String) -> Bool
    ) -> [String] {
        Set(old.keys).union(new.keys).filter { old[$0] != new[$0] && isMeant($0) }.sorted().map {
            isSecret($0)
                ? $0 : "\($0) from \(old[$0] ?? "its default") to \(new[$0] ?? "its default")"
        }
    }

    private func checked(_ wanted: String, _ options: ServerEnvironment, logins: String?) throws
        -> ServerFiles
    {
        let parsed = ServerConfiguration.parse(
            LiveKeys.text(FileText.decode(files.text), withThoseOf: wanted), file: files.path,
            environment: options)
        // The lines of the merged text are not those of any file.
        if let first = parsed.problems.first(where: { $0.severity == .error }) {
            throw problem(first.message)
        }
        var next = present
        next.options = options
        next.configuration.adoptLiveKeys(of: parsed.configuration)
        let problems = next.readLogins(in: fileSystem, copy: logins)
        if let first = problems.first(where: { $0.severity == .error }) { throw first }
        guard next.fixedLogins == files.fixedLogins else {
            throw problem(
                "the JAAS file has other changes than users of clients, and these need a restart: 'aviary roll'"
            )
        }
        return next
    }

    /// Replaces zoo.cfg with the same mode, because systemd and Docker restart the server from it.
    private func save(_ text: String) throws {
        let mode = FileStatus(files.path)?.mode
        try AtomicFile.write(Array(text.utf8), to: files.path, in: fileSystem, isPrivate: true)
        if let mode { try? Files.setMode(mode & 0o777, of: files.path) }
    }

    private func adopt(_ next: ServerFiles, _ host: ReplicaHost) {
        let former = exchange(&present, with: next)
        let (old, new) = (former.configuration, next.configuration)
        let offer = ReloadFiles(beside: files.path).offer
        if FileChange.nanoseconds(offer) != nil { note(next.loginChecksum, in: offer) }
        host.tell { $0.reload(settings(), $1) }
        if (old.purgeInterval, old.purgeRetainCount) != (new.purgeInterval, new.purgeRetainCount) {
            schedulePurge(host)
        }
        let keys = Self.changes(
            former.options.values(with: old.entries), next.options.values(with: new.entries),
            of: LiveKeys.contains)
        let changed = keys + (former.logins == next.logins ? [] : ["JAAS users"])
        let list = changed.isEmpty ? "no live key has changed" : changed.joined(separator: ", ")
        serverLog.write(.info, "Reloaded the settings: \(list)")
    }
}
