import AviaryRecords
import Certificates
import NIOCore
import NIOPosix
import Quorum
import ServerCore

/// The connections between servers.
///
/// It carries raw bytes for each link, in both directions.
///
/// The class is confined to the event loop.
final class PeerTransport {
    private static let closingLimit = TimeAmount.seconds(5)

    let addresses: PeerAddresses
    let secrets: SecretKeeper
    /// The configuration in force.
    private(set) var members: Membership?
    private let host: ReplicaHost
    private let listeners: PeerListeners
    private let connectTimeout: TimeAmount
    /// The TLS settings; nil if all connections are plain.
    private let security: PeerSecurity?
    /// The logins; nil if servers do not log in.
    private let logins: PeerLogins?
    /// The link to the leader that has had its second dial, with a new Kerberos ticket.
    private var redialed: LinkID?
    private var channels: [LinkID: LinkOutput] = [:]
    private var unflushed: [LinkOutput] = []
    /// The last large packet, which is often the next one for another link.
    private var last: (bytes: [UInt8], buffer: ByteBuffer)?
    private static let largePacketMin = 4096
    private var unresolved = UnresolvedNames()
    /// The hosts of the servers that this one knows.
    private var hosts = KnownHosts()
    /// Failed handshakes of dialed and of accepted connections.
    private var failuresByDirection = (dialed: HandshakeFailures(), accepted: HandshakeFailures())
    /// The ports that must be open.
    private var wanted: Set<PeerPort> = []
    private var listening: [PeerPort: [Endpoint: any Channel]] = [:]
    /// The addresses that are being opened.
    private var opening: [PeerPort: Set<Endpoint>] = [:]
    /// How often each port was closed.
    ///
    /// An attempt from before the last close is obsolete.
    private var closings: [PeerPort: Int] = [:]

    init(
        host: ReplicaHost, listeners: PeerListeners, connectTimeout: TimeAmount,
        security: PeerSecurity?, logins: PeerLogins?, secrets: SecretKeeper
    ) {
        self.secrets = secrets
        self.security = security
        self.logins = logins
        self.host = host
        self.addresses = PeerAddresses(
            loop: host.loop, names: listeners.names, serverLog: host.serverLog)
        self.listeners = listeners
        self.connectTimeout = connectTimeout
    }

    /// Applies a configuration that is now in force.
    func changed(to membership: Membership) {
        members = membership
        hosts.changed(to: membership)
        addresses.prepare(for: membership)
    }

    /// Opens the election port.
    func start() {
        wanted.insert(.election)
        open(.election)
    }

    /// Listens at new addresses, because the configuration has changed them.
    ///
    /// Existing links stay open. The quorum port is opened at its new address when the next
    /// leadership begins.
    func move(to member: Member) {
        if listeners.move(to: member) { open(.election) }
    }

    /// Opens a port at its current addresses, and closes it at all others.
    private func open(_ port: PeerPort) {
        let missing = listeners.places(of: port).filter {
            listening[port]?[$0] == nil && opening[port]?.contains($0) != true
        }
        if missing.isEmpty { closeFormerPlaces(of: port) }
        for place in missing {
            opening[port, default: []].insert(place)
            open(port, at: place)
        }
    }

    private func opened(
        _ port: PeerPort, at place: Endpoint, after closings: Int, _ channel: (any Channel)?
    ) {
        let isLate = closings != self.closings[port, default: 0]
        if !isLate { opening[port]?.remove(place) }
        guard let channel else { return }
        guard !isLate, wanted.contains(port), listening[port]?[place] == nil,
            listeners.places(of: port).contains(place)
        else { return channel.close(promise: nil) }
        listening[port, default: [:]][place] = channel
        closeFormerPlaces(of: port)
    }

    private func closeFormerPlaces(of port: PeerPort) {
        let places = listeners.places(of: port)
        for (place, channel) in listening[port] ?? [:] where !places.contains(place) {
            listening[port]?[place] = nil
            channel.close(promise: nil)
        }
    }

    private func open(_ port: PeerPort, at place: Endpoint) {
        let transport = NIOLoopBound(self, eventLoop: host.loop)
        let closings = closings[port, default: 0]
        let patience = unacknowledgedLimit
        let bootstrap = ServerBootstrap(group: host.loop)
            .pausingWithoutDescriptors()
            .serverChannelOption(.backlog, value: 256)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .leavingPortFree()
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                transport.value.accept(channel, port)
                return port.limit(channel, patience)
            }
        listeners.open(port, at: place, bootstrap, host.serverLog).hop(to: host.loop)
            .whenComplete {
                transport.value.opened(port, at: place, after: closings, try? $0.get())
            }
    }

    private func accept(_ channel: any Channel, _ port: PeerPort) {
        let refusal = CertificateRefusal()
        let place = channel.remoteAddress?.text ?? "somewhere"
        let source = channel.remoteAddress?.host ?? place
        let link = host.replica.newLink()
        let output = LinkOutput(link, channel, port)
        do {
            try security?.accepted(channel, from: hosts.all, refusal)
            try addSecretLogin(to: output, port, dialing: nil, place: "the caller at \(source)")
            try logins?.accepted(channel, port, members: members) { [host] in
                host.warn("login", from: "\(source) \($0)", "a server dialed from \(place): \($0)")
            }
        } catch {
            return channel.close(promise: nil)
        }
        adopt(output, port, .accepted(source), refusal)
        if port != .election {
            host.replica.noteAddress(channel.remoteAddress?.text, of: link)
        }
        host.tell {
            port == .election ? $0.electionAccepted(link, $1) : $0.quorumAccepted(link, $1)
        }
    }

    private func addSecretLogin(
        to output: LinkOutput, _ port: PeerPort, dialing other: ServerID?, place: String
    ) throws {
        let isPlain = security == nil && logins == nil
        guard
            let login = secrets.login(
                dialing: other, port, place: place, opened: { output.secret = $0 })
        else {
            output.secret = ServerSecret.off.id
            if isPlain { output.bypassHandlers() }
            return
        }
        if isPlain { login.opened = output.bypassHandlers }
        try output.channel.pipeline.syncOperations.addHandler(login)
    }

    /// Closes the links whose secret is no longer accepted.
    func closeLinks(where isRefused: (Int64) -> Bool) {
        for output in channels.values where output.secret.map(isRefused) == true {
            output.channel.close(promise: nil)
        }
    }

    private func adopt(
        _ output: LinkOutput, _ port: PeerPort, _ origin: LinkOrigin, _ refusal: CertificateRefusal
    ) {
        let (link, channel) = (output.link, output.channel)
        channels[link] = output
        let handler = LinkHandler(host: host, link: link, port: port) { [weak self] event in
            switch event {
            case .closed:
                self?.channels[link] = nil
                self?.host.replica.noteAddress(nil, of: link)
            case .failed(let error): self?.noteFailure(error, refusal, origin)
            case .heard(let bytes):
                self?.noteAgreement(origin)
                if port == .election { self?.noteCaller(origin, greeting: bytes) }
            }
        }
        do {
            try channel.pipeline.syncOperations.addHandler(handler)
        } catch {
            channel.close(promise: nil)
        }
    }

    /// Opens or closes a port for learners.
    func listen(_ port: PeerPort, _ listens: Bool) {
        guard listens != wanted.contains(port) else { return }
        guard listens else {
            wanted.remove(port)
            opening[port] = nil
            closings[port, default: 0] += 1
            for channel in listening.removeValue(forKey: port)?.values.map({ $0 }) ?? [] {
                channel.close(promise: nil)
            }
            listeners.rest(port)
            return
        }
        wanted.insert(port)
        open(port)
    }

    func dial(_ link: LinkID, _ server: ServerID, _ endpoint: Endpoint, _ port: PeerPort) {
        secrets.whenKnown(server) { [self] in
            let refusal = CertificateRefusal()
            // A name with several addresses is dialed at each of them.
            var outputs: [LinkOutput] = []
            connect(to: endpoint, port, refusal) { [self] channel in
                let output = LinkOutput(link, channel, port)
                outputs.append(output)
                try addSecretLogin(
                    to: output, port, dialing: server, place: "the server at \(endpoint)")
                try logins?.dialed(channel, port, at: endpoint) { [host] in
                    let line = "dialed the server at \(endpoint): \($0)"
                    host.warn("own login", from: line, line)
                }
            }.assumeIsolated().whenComplete { [self] result in
                noteName(endpoint.host.description, result)
                let channel = try? result.get()
                dialed(
                    link, server, port, endpoint, outputs.first { $0.channel === channel }, refusal)
            }
        }
    }

    /// Connects to a port of another server; `prepare` adds the handlers that follow TLS.
    func connect(
        to endpoint: Endpoint, _ port: PeerPort,
        _ refusal: CertificateRefusal = CertificateRefusal(),
        prepare: @escaping (any Channel) throws -> Void
    ) -> EventLoopFuture<any Channel> {
        let patience = unacknowledgedLimit
        let both = NIOLoopBound((security, prepare), eventLoop: host.loop)
        hosts.dials(endpoint.host.description)
        let bootstrap = ClientBootstrap(group: host.loop)
            .connectTimeout(connectTimeout)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                do {
                    let (security, prepare) = both.value
                    try security?.dialed(channel, endpoint, refusal)
                    try prepare(channel)
                } catch {
                    return channel.eventLoop.makeFailedFuture(error)
                }
                return port.limit(channel, patience)
            }
        return addresses.connect(bootstrap, to: endpoint)
    }

    /// Learns from where a member with one address calls.
    private func noteCaller(_ origin: LinkOrigin, greeting: ByteBuffer) {
        guard case .accepted(let source) = origin, let id = ServerID(greeting: greeting),
            let member = members?.member(id), member.further.isEmpty
        else { return }
        addresses.called(by: member.election, from: source)
    }

    /// Logs when a name stops resolving, and when it resolves again.
    private func noteName(_ name: String, _ result: Result<any Channel, any Error>) {
        switch result {
        case .failure(let error) where UnresolvedNames.isCause(of: error):
            if let line = unresolved.failed(name) { host.serverLog.write(.warning, line) }
        case .failure(let error) where !UnresolvedNames.hadAddress(error): break
        case .success, .failure:
            if let line = unresolved.resolved(name) { host.serverLog.inform(line) }
        }
    }

    /// Logs a failed TLS handshake.
    ///
    /// Without this line, an operator could not see why two servers refuse each other.
    private func noteFailure(
        _ error: any Error, _ refusal: CertificateRefusal, _ origin: LinkOrigin
    ) {
        guard let reason = refusal.reason ?? HandshakeError.reason(of: error) else { return }
        // `status` and the doctor only try the port. A server that gives up says why in its own log.
        if case .accepted = origin, reason == "EOF during handshake" { return }
        let now = Clock.now().monotonicMilliseconds
        let line =
            switch origin {
            case .dialed(let endpoint):
                failuresByDirection.dialed.failed("the server at \(endpoint)", reason, now: now)
            case .accepted(let address):
                failuresByDirection.accepted.failed(
                    "the caller at \(address)", reason, now: now)
            }
        if let line { host.serverLog.write(.warning, line) }
    }

    /// Logs a successful TLS handshake after a failed one, only for dialed servers.
    ///
    /// Servers that dial cannot be told apart, because several can have the same address.
    private func noteAgreement(_ origin: LinkOrigin) {
        guard case .dialed(let endpoint) = origin,
            let line = failuresByDirection.dialed.agreed("the server at \(endpoint)")
        else { return }
        host.serverLog.inform(line)
    }

    private func dialed(
        _ link: LinkID, _ server: ServerID, _ port: PeerPort, _ endpoint: Endpoint,
        _ output: LinkOutput?, _ refusal: CertificateRefusal
    ) {
        guard let output else {
            return host.tell {
                port == .election ? $0.electionDialFailed(link, $1) : $0.quorumDialFailed(link, $1)
            }
        }
        adopt(output, port, .dialed(endpoint), refusal)
        guard port != .election else { return host.tell { $0.electionDialed(link, $1) } }
        let report = { [host] in host.tell { $0.quorumDialed(link, $1) } }
        guard let logins, link != redialed else { return report() }
        logins.afterTicket(on: output.channel, at: endpoint, ended: report) { [self] in
            guard channels.removeValue(forKey: link) != nil else { return }
            redialed = link
            dial(link, server, endpoint, port)
        }
    }

    /// The milliseconds after which a link counts as dead if a vote on it is not acknowledged.
    private var unacknowledgedLimit: Int {
        Int(clamping: connectTimeout.nanoseconds / 1_000_000)
    }

    func send(_ link: LinkID, _ bytes: [UInt8]) {
        guard let output = channels[link] else { return }
        if !output.needsFlush { unflushed.append(output) }
        guard bytes.count >= PeerTransport.largePacketMin else { return output.write(bytes) }
        // Arrays that share their memory are equal at once, and others differ early in their zxids.
        if let last, last.bytes == bytes { return output.write(last.buffer) }
        let buffer = ByteBuffer(bytes: bytes)
        last = (bytes, buffer)
        output.write(buffer)
    }

    /// Sends everything written since the last call, in one piece for each link.
    func flush() {
        guard !unflushed.isEmpty else { return }
        for output in unflushed where output.needsFlush {
            if let size = output.flush() { host.replica.noteBacklog(size, of: output.link) }
        }
        unflushed.removeAll(keepingCapacity: true)
        last = nil
    }

    /// Calls `body` when everything written to a link has left this process.
    ///
    /// It is never called if the link closes first.
    func whenWritten(_ link: LinkID, _ body: @escaping () -> Void) {
        guard let output = channels[link] else { return }
        if let size = output.flush() { host.replica.noteBacklog(size, of: link) }
        let body = NIOLoopBound(body, eventLoop: host.loop)
        output.channel.writeAndFlush(ByteBuffer()).whenSuccess { body.value() }
    }

    func close(_ link: LinkID) {
        guard let output = channels.removeValue(forKey: link) else { return }
        let channel = output.channel
        output.flush()
        guard channel.isWritable else { return channel.close(promise: nil) }
        // Close only after the output has been sent: a new channel writes later, and a greeting
        // that asks for a call would be lost. The time is limited, because a peer may read nothing.
        let limit = channel.eventLoop.scheduleTask(in: PeerTransport.closingLimit) {
            channel.close(promise: nil)
        }
        channel.writeAndFlush(ByteBuffer()).whenComplete { _ in
            limit.cancel()
            channel.close(promise: nil)
        }
    }
}
