import Certificates
package import Configuration
import NIOCore
import ServerCore
package import ServerProbes
package import Storage

/// Knows when the certificates expire that a server uses.
package struct CertificateWatch {
    /// The files for one kind of port.
    private struct Store {
        let settings: TLSSettings
        let prefix: String
        /// When the files were changed; nil before they were read.
        var seen: [Int64?]?
        var ends: [CertificateEnd] = []
    }

    private var stores: [Store] = []
    private let fileSystem: any FileSystem

    /// Reads the certificates that a server with these settings uses.
    ///
    /// Files that cannot be read are left out: the start of the server reports them.
    package init(_ configuration: ServerConfiguration, in fileSystem: any FileSystem) {
        self.fileSystem = fileSystem
        if configuration.secureClientPort != nil || configuration.isClientPortUnified
            || configuration.plainClients == .refuse
        {
            stores.append(Store(settings: configuration.tls, prefix: "ssl."))
        }
        let admin = configuration.admin, metrics = configuration.metrics
        let hasPeers = !configuration.isStandalone || configuration.dynamicConfigFile != nil
        if hasPeers && (configuration.usesQuorumTLS || configuration.isQuorumPortUnified)
            || admin.isEnabled && (admin.isUnified || admin.needsTLS)
        {
            stores.append(Store(settings: configuration.quorumTLS, prefix: "ssl.quorum."))
        }
        if metrics.isEnabled, metrics.securePort != nil {
            stores.append(Store(settings: metrics.tls, prefix: "metricsProvider.ssl."))
        }
        read()
    }

    /// Reads the files at first, and again whenever the server reloads them.
    fileprivate mutating func read() {
        for (place, store) in stores.enumerated() where store.seen == nil || store.settings.reloads
        {
            let seen = store.settings.paths.map { FileChange.nanoseconds($0) }
            guard seen != store.seen else { continue }
            stores[place].seen = seen
            do throws(TLSProblem) {
                // The server keeps the old certificates if it cannot use the new ones.
                if store.seen != nil {
                    var settings = store.settings
                    settings.peerCertificate = .none
                    _ = try TLSContext(settings, prefix: store.prefix, in: fileSystem)
                }
                stores[place].ends = try CertificateEnd.read(
                    store.settings, prefix: store.prefix, in: fileSystem)
            } catch { continue }
        }
    }

    /// The earliest end of a certificate that the server needs; nil without TLS.
    fileprivate var end: Int64? { stores.flatMap(\.ends).filter(\.isNeeded).map(\.time).min() }

    /// The warnings about certificates that expire within 30 days, or have expired.
    package var warnings: [ServerWarning] { warnings(of: stores) }

    /// The hints about CAs that expired long ago; as warnings they would keep an alert on for ever.
    fileprivate var leftovers: [String] {
        CertificateEnd.leftovers(
            among: stores.flatMap(\.ends), at: Clock.now().wallMilliseconds / 1000)
    }

    /// Whether a certificate for the connections between servers has expired.
    package var hasExpiredForPeers: Bool {
        warnings(of: stores.filter { $0.prefix == "ssl.quorum." }).contains(where: \.isError)
    }

    private func warnings(of stores: [Store]) -> [ServerWarning] {
        let now = Clock.now().wallMilliseconds / 1000
        var all: [ServerWarning] = []
        for found in stores.flatMap(\.ends).compactMap({ $0.warning(at: now) }) {
            let warning = ServerWarning(.certificates, found.text, isError: found.isError)
            if !all.contains(warning) { all.append(warning) }
        }
        return all
    }
}

extension RunningServer {
    /// Tells the replica about the certificates, as often as the server looks for new ones.
    func watchCertificates(_ host: ReplicaHost) {
        let first = CertificateWatch(files.configuration, in: fileSystem)
        guard first.end != nil else { return }
        for hint in first.leftovers { host.serverLog.inform("TLS: \(hint)") }
        let watch = NIOLoopBoundBox(first, eventLoop: host.loop)
        let bound = NIOLoopBound(host, eventLoop: host.loop)
        host.loop.scheduleRepeatedTask(initialDelay: .zero, delay: .seconds(2)) { _ in
            watch.value.read()
            let all = watch.value.warnings.map { StandingWarning($0.text, isError: $0.isError) }
            bound.value.tell { replica, _ in
                replica.examined(certificates: all, end: watch.value.end)
            }
        }
    }
}
