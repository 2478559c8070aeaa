import AviaryRecords
import Configuration
import NIOCore
import ServerCore
import Storage

/// Performs what `SecretChange` decides: stores the secrets, asks the other members, and adds logins to links.
///
/// The class is confined to the event loop.
final class SecretKeeper {
    /// A change that waits longer than this gets a warning.
    private static let quietMilliseconds: Int64 = 3000

    private let host: ReplicaHost
    private let server: ServerID
    private let files: SecretFiles
    /// False for the observer of a backup, whose folder must not contain the secret.
    private let stores: Bool
    private let isSingle: Bool
    private let patience: TimeAmount
    private var change: SecretChange
    private var changedAt: Int64
    private var fileTime: Int64?
    private var fileProblem: String?
    private var diskProblem: String?
    /// The dials that wait until this server knows whether the other one has a secret.
    private var dials: [ServerID: [() -> Void]] = [:]

    private var now: Int64 { Clock.now().monotonicMilliseconds }

    init(_ host: ReplicaHost, _ server: ServerFiles, in fileSystem: any FileSystem, stores: Bool) {
        (self.host, self.server, self.stores) = (host, server.server, stores)
        files = SecretFiles(server, in: fileSystem)
        isSingle = server.configuration.isStandalone
        patience = .milliseconds(Int64(server.configuration.connectTimeout))
        changedAt = Clock.now().monotonicMilliseconds
        let members = server.configuration.isStandalone ? [] : server.membership.members.map(\.id)
        change = SecretChange(
            server.secret, others: members.filter { $0 != server.server }, now: changedAt)
        host.replica.adopt(change.state, Clock.now())
        // A state that is not stored must not be told to other servers, so this comes before any link.
        readFile(isStart: true)
    }

    /// Begins the work, after the replica has read its database and before it has clients.
    func start() {
        if isSingle { readFile() }
        let this = NIOLoopBound(self, eventLoop: host.loop)
        host.loop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(250)) { _ in
            this.value.tick()
        }
    }

    private func tick() {
        guard !host.isStopped else { return }
        if files.changeTime != fileTime || diskProblem != nil { readFile() }
        let hasExpired = host.replica.haveFormerPasswordsExpired(Clock.now())
        update { if hasExpired { $0.formerPasswordsHaveExpired(now: now) } }
        host.replica.examined(secret: [fileProblem, diskProblem, waitProblem].compactMap(\.self))
        if host.replica.hasEffects { host.perform() }
    }

    private func readFile(isStart: Bool = false) {
        fileTime = files.changeTime
        do {
            let secret = try files.wanted()
            fileProblem = nil
            let shown = host.replica.shown
            let isNew = shown.role == .standalone && shown.lastZxid == .zero
            update(isStart: isStart) {
                if let secret { return $0.want(secret, now: now) }
                $0.lacksFile(isSingle: isSingle, isNew: isNew && !isStart, own: .own(), now: now)
            }
        } catch {
            fileProblem =
                "it keeps its secret, because it cannot use \(error.file): \(error.message)"
        }
    }

    private var waitProblem: String? {
        let awaited = change.awaited.map(\.description)
        guard !awaited.isEmpty, now - changedAt > Self.quietMilliseconds else { return nil }
        let names = (awaited.count == 1 ? "server " : "servers ") + awaited.joined(separator: ", ")
        if change.state.wanted == .off { return "turning the secret off waits for \(names)" }
        let risk =
            change.state.accepts(ServerSecret.off.id)
            ? "need no secret" : "accept the former secret"
        return
            "the ports for servers \(risk) until every member is up and has the secret. That waits for \(names)"
    }

    func changed(to membership: Membership) {
        update {
            $0.changed(others: membership.members.map(\.id).filter { $0 != server }, now: now)
        }
    }

    /// Applies an event, unless its result cannot be stored.
    private func update(isStart: Bool = false, _ event: (inout SecretChange) -> Void) {
        var next = change
        event(&next)
        let isNew = next.state != change.state
        do throws(StorageError) {
            if isNew, stores { try files.save(next.state) }
        } catch {
            diskProblem = "it keeps its secret, because it cannot store the change: \(error)"
            return
        }
        change = next
        if isNew {
            (changedAt, diskProblem) = (now, nil)
            host.serverLog.inform(
                change.state.wanted == .off
                    ? "Turning the secret off: \(change.state.phase)"
                    : "The secret is \(change.state.phase)")
            host.replica.adopt(change.state, Clock.now())
        }
        guard !isStart else { return }
        // This can be called while the host performs effects, or inside a handler of a link.
        let due = change.due(now: now)
        guard isNew || !due.isEmpty else { return }
        host.loop.assumeIsolated().execute { [self] in
            guard !host.isStopped else { return }
            host.links?.closeLinks { !change.state.accepts($0) }
            for other in due { ask(other) }
            host.perform()
        }
    }

    // MARK: Logins

    /// Calls `dial` as soon as it is known whether it must log in.
    func whenKnown(_ other: ServerID, dial: @escaping () -> Void) {
        // A server that gets a secret tells the members, but no backup.
        if !stores { change.forgetRefusal(of: other) }
        guard change.logsIn(at: other) == nil else { return dial() }
        dials[other, default: []].append(dial)
        if dials[other]?.count == 1 { ask(other) }
    }

    /// Exchanges reports with a member, by a login at its election port.
    private func ask(_ other: ServerID) {
        let endpoints = host.links?.members?.member(other)?.electionEndpoints ?? []
        var openCount = endpoints.count + 1
        func ended() {
            openCount -= 1
            guard openCount == 0 || change.logsIn(at: other) != nil else { return }
            for dial in dials.removeValue(forKey: other) ?? [] { dial() }
        }
        for endpoint in endpoints {
            host.links?.connect(to: endpoint, .election) { [self] channel in
                let login = handler(dialing: other, .election, place: "the server at \(endpoint)") {
                    _ in false
                }
                try channel.pipeline.syncOperations.addHandler(login)
            }.flatMap(\.closeFuture).assumeIsolated().whenComplete { _ in ended() }
        }
        ended()
    }

    /// Returns the login for a link; nil if it has none.
    ///
    /// `other` is nil for an accepted link. `opened` gets the id of the secret with which the link begins.
    func login(
        dialing other: ServerID?, _ port: PeerPort, place: String, opened: @escaping (Int64) -> Void
    ) -> SecretLoginHandler? {
        guard other.map({ change.logsIn(at: $0) == true }) ?? change.state.hasSecret else {
            return nil
        }
        return handler(dialing: other, port, place: place) { [self] secret in
            opened(secret)
            return change.state.accepts(secret)
        }
    }

    private func handler(
        dialing other: ServerID?, _ port: PeerPort, place: String, admits: @escaping (Int64) -> Bool
    ) -> SecretLoginHandler {
        let nonce = (0..<SecretLogin.nonceSize).map { _ in UInt8.random(in: .min ... .max) }
        let login = SecretLogin(change.state, of: server, dialing: other, nonce: nonce)
        return SecretLoginHandler(login, patience: patience) { [self] end in
            let reason: String
            switch end {
            case .decided(.proved(let secret, let caller, let report, _)):
                if change.state.accepts(secret) {
                    update { $0.heard(report, from: caller, now: now) }
                }
                return admits(secret)
            case .decided(.absent):
                if admits(ServerSecret.off.id) { return true }
                reason = "it did not log in"
            case .decided(.failed(let text)): reason = text
            // A leader that steps down closes its quorum port too.
            case .closed where other != nil && port == .election:
                reason = "it did not accept the login"
            case .closed, .late, .decided(.send): return false
            }
            if let other { update { $0.heard(nil, from: other, now: now) } }
            // Until the secret is required, members without it are expected.
            guard !change.state.accepts(ServerSecret.off.id) else { return false }
            host.warn(
                "secret", from: place + reason, "No link to \(place): \(reason). \(Self.advice)")
            return false
        }
    }

    private static let advice =
        "A member needs the same \(SecretFile.name) as this server. Apache ZooKeeper and Aviary 0.4 "
        + "can join only while the secret is off"
}
