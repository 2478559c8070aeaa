import Certificates
import Configuration
import Crypto
import NIOCore
import NIOPosix
import ServerProbes
import SystemCalls

// The HTTP ports, for administrators, health probes and Prometheus.

extension RunningServer {
    /// Opens the ports.
    ///
    /// If one is not available, the server only logs a warning.
    func administer(_ host: ReplicaHost) {
        let admin = files.configuration.admin, metrics = files.configuration.metrics
        defer { openJMXExporter(host) }
        guard admin.isEnabled || metrics.isEnabled else { return }
        let loop = httpGroup.next()
        if admin.isEnabled {
            let responder = AdminResponder(
                host, admin, consoleSettings, Examination(examine ?? { nil }), probesOn: loop)
            let listener = HTTPListener(
                on: loop, responder, idleTimeout: .milliseconds(max(1, admin.idleTimeout)),
                security: adminSecurity)
            if let adminSecurity { watch(adminSecurity.context, "administrators", host.loop) }
            open(
                listener, admin.address, admin.port, "AdminServer",
                keys: "choose another admin.serverPort, or set admin.enableServer=false"
            ) { [host = NIOLoopBound(host, eventLoop: host.loop), server = host.loop] port in
                server.execute { host.value.replica.adminPort = port }
            }
        }
        if metrics.isEnabled { openMetrics(host, on: loop) }
    }

    private var consoleSettings: ConsoleResponder.Settings {
        let configuration = files.configuration
        var settings = ConsoleResponder.Settings()
        settings.console = configuration.console
        // Debian gives the machine's name a loopback address.
        settings.console.hosts.append(OwnProcess.hostName.lowercased())
        settings.needsCertificate =
            (files.plainPort == nil || configuration.plainClients == .refuse)
            && clientTLS != nil && configuration.tls.peerCertificate == .need
        settings.history = HistoryReader(directories, in: fileSystem)
        settings.ensemble = configuration.ensemble.map(ConsoleResponder.ensembleName)
        settings.clientPlace = files.plainPort.map { port in
            let address = configuration.clientPortAddress ?? "0.0.0.0"
            let isWildcard = HostName.isWildcard(address)
            return ProbeAddress(
                host: isWildcard ? "127.0.0.1" : address, port: Int(port),
                security: ClientSecurity(beside: configuration, in: fileSystem))
        }
        settings.trustsForwardedFor = configuration.admin.trustsForwardedFor
        settings.trustsOwnAddress = ConsoleGuard.trustsOwnAddress(
            in: ContainerKind.current,
            listensOnOne: !HostName.isWildcard(configuration.admin.address ?? "0.0.0.0"))
        settings.parts = PartSettings(
            tls: adminSecurity?.context, isProtected: peerSecurity?.dials ?? false,
            port: configuration.admin.port)
        if configuration.plainClients == .refuse { settings.parts.clientTLS = clientTLS }
        settings.parts.mark = configuration.ensemble.map { mark in
            let digest = SHA256.hash(data: Array(mark.utf8)).prefix(8)
            return String(digest.reduce(UInt64(0)) { $0 << 8 | UInt64($1) }, radix: 16)
        }
        return settings
    }

    private func openJMXExporter(_ host: ReplicaHost) {
        guard let exporter = files.configuration.metrics.jmxExporter, let dialect = exporter.dialect
        else { return }
        let loop = httpGroup.next()
        let responder = JMXResponder(host, dialect, self, on: loop)
        open(
            HTTPListener(on: loop, responder, idleTimeout: .seconds(60)), exporter.address,
            exporter.port, "metrics with the names of the JMX exporter",
            keys: "choose another port in aviary.jmxExporter")
    }

    private func openMetrics(_ host: ReplicaHost, on loop: any EventLoop) {
        let metrics = files.configuration.metrics
        let responder = MetricsResponder(host, metrics, probesOn: loop)
        let name = "metrics for Prometheus"
        var isPlainOpen = false
        do throws(TLSProblem) {
            if let port = metrics.securePort {
                let security = try RunningServer.metricsSecurity(metrics, in: fileSystem)
                watch(security.context, "Prometheus", host.loop)
                isPlainOpen = security.takesPlain
                open(
                    HTTPListener(
                        on: loop, responder, idleTimeout: .seconds(60), security: security),
                    metrics.address, port, name + " with TLS",
                    keys: "choose another metricsProvider.httpsPort")
            }
        } catch {
            // Clients matter more than monitoring, and earlier releases have started with such a file.
            serverLog.write(.warning, "no \(name) with TLS: \(error)")
        }
        guard metrics.hasPlainPort, !isPlainOpen else { return }
        open(
            HTTPListener(on: loop, responder, idleTimeout: .seconds(60)), metrics.address,
            metrics.port,
            name, keys: "choose another metricsProvider.httpPort")
    }

    private func open(
        _ listener: HTTPListener, _ address: String?, _ port: UInt16, _ name: String, keys: String,
        opened: @escaping @Sendable (UInt16) -> Void = { _ in }
    ) {
        let serverLog = serverLog
        listener.open(address: address, port: port).whenComplete { result in
            switch result {
            case .success(let channel):
                opened(channel.localAddress?.port.flatMap { UInt16(exactly: $0) } ?? port)
                serverLog.write(
                    .info, "Started \(name) on address \(address ?? "0.0.0.0"), port \(port)")
            case .failure(let error):
                serverLog.write(
                    .warning,
                    "no \(name): port \(port) is not available: \(error.inWords); \(keys)")
            }
        }
    }
}
