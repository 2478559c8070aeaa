import AviaryJute
import Configuration
import Dispatch
import NIOCore
import ServerCore
import Storage
import SystemCalls

// New values of `LiveKeys`, and new JAAS users: from a launcher, from a pod, or at SIGUSR1 from zoo.cfg.
extension RunningServer {
    func reloadAtSignal(
        _ host: EventLoopFuture<NIOLoopBound<ReplicaHost>>
    ) -> [any DispatchSourceSignal] {
        let this = UncheckedBox(self)
        return SignalSources.start([Signal.user1.number]) { _ in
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
        let logins = try? ServerFiles.content(of: names.logins, in: fileSystem)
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
            let next = try checked(wanted ?? saved, logins: logins)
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

    private func checked(_ wanted: String, logins: String?) throws -> ServerFiles {
        let parsed = ServerConfiguration.parse(
            LiveKeys.text(FileText.decode(files.text), withThoseOf: wanted), file: files.path,
            environment: files.options)
        // The lines of the merged text are not those of any file.
        if let first = parsed.problems.first(where: { $0.severity == .error }) {
            throw problem(first.message)
        }
        var next = present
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
        try AtomicFile.write(Array(text.utf8), to: files.path, in: fileSystem)
        if let mode { try? Files.setMode(mode & 0o777, of: files.path) }
    }

    private func adopt(_ next: ServerFiles, _ host: ReplicaHost) {
        let former = exchange(&present, with: next)
        let (old, new) = (former.configuration, next.configuration)
        let offer = ReloadFiles(beside: files.path).offer
        if FileChange.nanoseconds(offer) != nil { note(next.loginChecksum, in: offer) }
        host.memberships?.entries = new.entries.map(\.escaped)
        host.tell { $0.reload(settings(), $1) }
        if (old.purgeInterval, old.purgeRetainCount) != (new.purgeInterval, new.purgeRetainCount) {
            schedulePurge(host)
        }
        let keys = Set((old.entries + new.entries).map(\.key)).sorted().filter { key in
            old.entries.last { $0.key == key }?.value != new.entries.last { $0.key == key }?.value
        }
        let changed = keys + (former.logins == next.logins ? [] : ["JAAS users"])
        let list = changed.isEmpty ? "no live key has changed" : changed.joined(separator: ", ")
        serverLog.write(.info, "Reloaded the settings: \(list)")
    }
}
