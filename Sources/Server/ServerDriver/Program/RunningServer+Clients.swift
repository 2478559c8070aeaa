import Certificates
import Configuration
import NIOCore
import NIOPosix
import Storage
import SystemCalls

// The client ports: one without TLS, one with TLS, or one for both.

extension RunningServer {
    /// Returns the TLS context for clients; nil if no client port uses TLS.
    static func clientTLS(
        _ configuration: ServerConfiguration, in fileSystem: any FileSystem
    ) throws(TLSProblem) -> TLSContext? {
        guard
            configuration.secureClientPort != nil || configuration.isClientPortUnified
                || configuration.plainClients == .refuse
        else {
            return nil
        }
        return try TLSContext(configuration.tls, prefix: "ssl.", in: fileSystem)
    }

    /// Holds the client ports until the server opens them; returns false if another program has one.
    ///
    /// That can be a server of Apache ZooKeeper with the same data.
    func claimClientPorts() -> Bool {
        guard guest == nil else { return true }
        let configuration = files.configuration
        let ports = [
            ("clientPort", configuration.clientPortAddress, files.plainPort),
            (
                "secureClientPort", configuration.secureClientPortAddress,
                configuration.secureClientPort
            ),
        ]
        for case (let key, let address, let port?) in ports {
            if key == "clientPort", inherited.has(.client) { continue }
            switch PortClaim.take(address, port) {
            case .held(let claim): claims.append(claim)
            case .unknown: continue
            case .taken:
                let reason = SystemError.addressInUse.description
                serverLog.write(.error, ClientPort.complaint(port, reason, key: key))
                return false
            }
        }
        return true
    }

    /// Opens the client ports.
    ///
    /// A change of the configuration can move them later.
    func openClientPorts(
        _ host: ReplicaHost, _ ended: EventLoopPromise<Int32>
    ) -> (plain: ClientPort?, secure: ClientPort?) {
        let configuration = files.configuration
        claims = []
        do throws(SystemError) { try startThreads(host) } catch {
            serverLog.write(.error, "cannot serve clients: \(error)")
            ended.succeed(1)
        }
        var plain: ClientPort?, secure: ClientPort?
        // A server that has only a TLS port accepts no plain connections.
        if let number = files.plainPort {
            var kind = ClientPortKind.plain
            if let clientTLS, configuration.isClientPortUnified { kind = .unified(clientTLS) }
            if let clientTLS, configuration.plainClients == .refuse { kind = .secure(clientTLS) }
            let port = ClientPort(
                listener(host, kind), address: configuration.clientPortAddress,
                port: number, inherited)
            port.open { ended.succeed(1) }
            plain = port
        }
        if let number = configuration.secureClientPort, let clientTLS {
            let port = ClientPort(
                listener(host, .secure(clientTLS)), address: configuration.secureClientPortAddress,
                port: number, nil)
            port.open { ended.succeed(1) }
            secure = port
        }
        if let clientTLS { watch(clientTLS, "clients", host.loop) }
        return (plain, secure)
    }

    /// Starts the threads for clients now, while the process has descriptors for them.
    private func startThreads(_ host: ReplicaHost) throws(SystemError) {
        if let warning = Cores.warning { serverLog.write(.warning, warning) }
        if clientTLS != nil { _ = HandshakeThread.all }
        let chosen = files.configuration.ioThreadCount
        let count = chosen ?? IOThread.count(cores: Cores.count)
        if count > 0 {
            ioGroup = MultiThreadedEventLoopGroup(numberOfThreads: count)
            serverLog.write(.info, "I/O threads for clients: \(count) (aviary.ioThreads)")
        }
        // A few clients are faster without the hand-over between threads.
        try host.serveClients(
            on: ioGroup.map { Array($0.makeIterator()) } ?? [], keeping: chosen == nil ? 8 : 0)
    }

    private func listener(_ host: ReplicaHost, _ kind: ClientPortKind) -> ClientListener {
        ClientListener(
            host: host, kind: kind, backlog: files.configuration.listenBacklog,
            handshakesMax: files.configuration.handshakesMax,
            dropsHandshakesEarly: files.configuration.dropsHandshakesEarly)
    }

    /// Reloads the certificates when their files change.
    ///
    /// One timer serves all ports, the one between servers last. So a server that shows a new
    /// certificate to a client has also loaded it, and its CAs, for the other servers.
    func watch(_ context: TLSContext, _ whose: String, _ loop: any EventLoop) {
        guard context.settings.reloads else { return }
        watchedTLS.insert((context, whose), at: 0)
        guard watchedTLS.count == 1 else { return }
        let this = NIOLoopBound(self, eventLoop: loop)
        loop.scheduleRepeatedTask(initialDelay: .seconds(2), delay: .seconds(2)) { _ in
            this.value.reloadCertificates()
        }
    }

    private func reloadCertificates() {
        for (context, whose) in watchedTLS {
            switch context.reloadIfChanged() {
            case .success(false): break
            case .success(true):
                serverLog.write(.info, "certificates for \(whose) have been reloaded")
            case .failure(let problem):
                serverLog.write(
                    .warning,
                    "cannot reload certificates for \(whose), the old ones stay in use: \(problem)")
            }
        }
    }
}
