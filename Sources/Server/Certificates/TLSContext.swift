package import Configuration
import NIOConcurrencyHelpers
package import NIOCore
package import NIOSSL
package import Storage

/// The TLS contexts for one kind of port of a server.
///
/// They are reloaded when the files change.
///
/// Existing connections keep the certificates that they began with.
package final class TLSContext: Sendable {
    private struct State {
        var contexts: Contexts
        var seen: [String: Int64]
    }

    /// The objects that are created from the files.
    private struct Contexts {
        var stores: TLSStores
        var accepting: NIOSSLContext
        var dialing: NIOSSLContext
        /// The check of clients against the trust store.
        ///
        /// It is nil if the certificates of the system count, or none are needed.
        var acceptingTrust: CertificateTrust?
        /// The same for dialed servers.
        var dialingTrust: CertificateTrust?
        /// The certificate that this side shows to its clients.
        var own: NIOSSLCertificate?
        /// When the key store must be read again, because another of its keys may then count.
        var replacedAfter: Int64?
    }

    /// The settings of the port.
    package let settings: TLSSettings
    private let prefix: String
    private let fileSystem: any FileSystem
    private let state: NIOLockedValueBox<State>

    /// Reads all files.
    ///
    /// `prefix` is the beginning of the keys in zoo.cfg.
    package init(
        _ settings: TLSSettings, prefix: String, in fileSystem: any FileSystem
    ) throws(TLSProblem) {
        self.settings = settings
        self.prefix = prefix
        self.fileSystem = fileSystem
        let seen = TLSContext.times(settings)
        let contexts = try TLSContext.make(
            settings, prefix, TLSStores(settings, prefix: prefix, in: fileSystem))
        self.state = NIOLockedValueBox(State(contexts: contexts, seen: seen))
    }

    /// Returns the TLS handler for an accepted connection.
    ///
    /// `hosts`: names that the certificate may have, in addition to the address of the other side
    /// and its names. Nil turns the check of the host off.
    package func accepting(
        from address: SocketAddress?, _ hosts: [String]?, looksUp: Bool,
        _ refusal: CertificateRefusal
    ) -> NIOSSLServerHandler {
        let contexts = state.withLockedValue(\.contexts)
        guard let trust = contexts.acceptingTrust else {
            return NIOSSLServerHandler(context: contexts.accepting)
        }
        let host = hosts.map {
            HostCheck(
                address: address, hosts: $0, lookup: looksUp ? .system : nil,
                key: prefix + "clientHostnameVerification")
        }
        let check = CertificateCheck(trust: trust, purpose: .client, refusal: refusal, host: host)
        return NIOSSLServerHandler(
            context: contexts.accepting, customVerificationCallback: check.run)
    }

    /// Returns the TLS handler for a dialed connection.
    package func dialing(
        _ host: String, _ channel: any Channel, _ refusal: CertificateRefusal
    ) throws -> NIOSSLClientHandler {
        let contexts = state.withLockedValue(\.contexts)
        // An address is compared with the addresses in the certificate. TLS cannot request it as a
        // server name.
        let isAddress = (try? SocketAddress(ipAddress: host, port: 0)) != nil
        let name = isAddress ? nil : host
        guard let trust = contexts.dialingTrust else {
            return try NIOSSLClientHandler(context: contexts.dialing, serverHostname: name)
        }
        let key = settings.verifiesHost ? prefix + "hostnameVerification" : nil
        return try NIOSSLClientHandler(context: contexts.dialing, serverHostname: name) {
            // The address is known when the certificate arrives.
            let check = key.map {
                HostCheck(address: channel.remoteAddress, hosts: [host], lookup: nil, key: $0)
            }
            CertificateCheck(trust: trust, purpose: .server, refusal: refusal, host: check)
                .run($0, $1)
        }
    }

    /// Returns the TLS handler for a connection to a server that has the same key store.
    ///
    /// It needs no trust store: the server must show the same certificate.
    package func dialingTwin() throws -> NIOSSLClientHandler {
        let contexts = state.withLockedValue(\.contexts)
        return try NIOSSLClientHandler(context: contexts.dialing, serverHostname: nil) {
            $1.succeed($0.first != nil && $0.first == contexts.own ? .certificateVerified : .failed)
        }
    }

    /// Reloads the files if they have changed.
    ///
    /// Returns whether they had, or the problem for the log.
    package func reloadIfChanged() -> Result<Bool, TLSProblem> {
        let times = TLSContext.times(settings)
        let isDue = state.withLockedValue {
            $0.seen != times || TLSIdentity.now > $0.contexts.replacedAfter ?? .max
        }
        guard isDue else { return .success(false) }
        do throws(TLSProblem) {
            var stores = try TLSStores(settings, prefix: prefix, in: fileSystem)
            let hasKept = stores.keepValid(
                of: state.withLockedValue(\.contexts.stores), now: TLSIdentity.now)
            let contexts = try TLSContext.make(settings, prefix, stores)
            state.withLockedValue { $0 = State(contexts: contexts, seen: times) }
            guard hasKept else { return .success(true) }
            return .failure(
                TLSProblem(
                    "the new certificate is not valid by this machine's clock. Only the trust store was reloaded"
                ))
        } catch {
            // The same files are reported only once, because they may be half written.
            state.withLockedValue {
                $0.seen = times
                $0.contexts.replacedAfter = nil
            }
            return .failure(error)
        }
    }

    private static func times(_ settings: TLSSettings) -> [String: Int64] {
        var times: [String: Int64] = [:]
        for path in settings.paths {
            times[path] = FileChange.nanoseconds(path)
        }
        return times
    }

    private static func make(
        _ settings: TLSSettings, _ prefix: String, _ stores: TLSStores
    ) throws(TLSProblem) -> Contexts {
        var accepting = try configuration(stores.accepting, settings, prefix)
        var dialing = try configuration(stores.dialing, settings, prefix)
        let trust = stores.dialing.trusted.map(CertificateTrust.init)
        // A dialed server always shows a certificate. The settings decide whether it must contain
        // the host. `HostCheck` checks that if there is a trust store.
        dialing.certificateVerification =
            settings.verifiesHost && trust == nil
            ? .fullVerification : .noHostnameVerification
        // A machine need not have CAs of its own, and a server that only accepts needs none.
        if trust == nil, (try? NIOSSLContext(configuration: dialing)) == nil {
            dialing.trustRoots = .certificates([])
        }
        switch settings.peerCertificate {
        case .none: accepting.certificateVerification = .none
        case .want: accepting.certificateVerification = .optionalVerification
        case .need: accepting.certificateVerification = .noHostnameVerification
        }
        do {
            return Contexts(
                stores: stores,
                accepting: try NIOSSLContext(configuration: accepting),
                dialing: try NIOSSLContext(configuration: dialing),
                acceptingTrust: stores.accepting.trusted.map(CertificateTrust.init),
                dialingTrust: trust, own: stores.accepting.own.chain.first,
                replacedAfter: [stores.accepting, stores.dialing].compactMap(\.own.replacedAfter)
                    .min())
        } catch {
            throw TLSProblem("\(prefix)keyStore and \(prefix)trustStore: \(error)")
        }
    }

    private static func configuration(
        _ role: TLSStores.Role, _ settings: TLSSettings, _ prefix: String
    ) throws(TLSProblem) -> TLSConfiguration {
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: role.own.chain.map { .certificate($0) },
            privateKey: .privateKey(role.own.key))
        configuration.minimumTLSVersion = .tlsv12
        configuration.acceptKeysOfJava()
        try TLSVersions.choose(settings, prefix, &configuration)
        if let trusted = role.trusted { configuration.trustRoots = .certificates(trusted) }
        configuration.sendCANameList = true
        return configuration
    }
}
