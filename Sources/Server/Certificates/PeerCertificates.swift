package import Configuration
import NIOCore
import NIOSSL
package import Storage

/// The certificates with which one server meets the others.
///
/// The doctor makes the checks of a handshake with them, without a connection.
package struct PeerCertificates: Sendable {
    /// Why other servers refuse a certificate.
    package struct Refusal: Hashable, Sendable {
        package let file: String
        package let reason: String
        /// Whether the server shows the certificate when it dials.
        package let isDialing: Bool
        /// Whether only its names are wrong; that also depends on the addresses in use.
        package let isAboutHost: Bool
    }

    private static let prefix = "ssl.quorum."

    private let settings: TLSSettings
    private let stores: TLSStores
    private let dials: Bool
    private let host: String
    private let addresses: [SocketAddress]

    /// Returns nil if the server has no TLS for other servers, or cannot read its files.
    package init?(
        _ configuration: ServerConfiguration, host: String, addresses: [String],
        in fileSystem: any FileSystem
    ) {
        guard configuration.usesQuorumTLS || configuration.isQuorumPortUnified,
            let stores = try? TLSStores(
                configuration.quorumTLS, prefix: Self.prefix, in: fileSystem)
        else { return nil }
        (settings, dials) = (configuration.quorumTLS, configuration.usesQuorumTLS)
        (self.stores, self.host) = (stores, host)
        self.addresses = addresses.compactMap { try? SocketAddress(ipAddress: $0, port: 0) }
    }

    /// Returns the first reason for which one of the other servers refuses this one.
    package func refusal(by others: [PeerCertificates]) async -> Refusal? {
        for other in others where other.dials {
            if let found = await refusal(by: other, as: .server, [host]) { return found }
        }
        let hosts = [host] + others.map(\.host)
        for other in others where dials && other.settings.peerCertificate != .none {
            if let found = await refusal(by: other, as: .client, hosts) { return found }
        }
        return nil
    }

    private func refusal(
        by other: PeerCertificates, as purpose: CertificateTrust.Purpose, _ hosts: [String]
    ) async -> Refusal? {
        let isDialing = purpose == .client
        let role = isDialing ? stores.dialing : stores.accepting
        let trusted = (isDialing ? other.stores.accepting : other.stores.dialing).trusted
        // Otherwise the TLS library decides.
        guard let trust = trusted.map(CertificateTrust.init) else { return nil }
        let rules = other.settings
        let checksHost = rules.verifiesHost && (!isDialing || rules.verifiesClientHost != false)
        if let reason = await trust.refusal(
            of: role.own.chain, as: purpose, checksHost: checksHost, now: TLSIdentity.now)
        {
            return Refusal(
                file: role.ownFile, reason: reason, isDialing: isDialing, isAboutHost: false)
        }
        guard checksHost else { return nil }
        let key = Self.prefix + (isDialing ? "clientHostnameVerification" : "hostnameVerification")
        let lookup: HostLookup? = isDialing && rules.looksUpHosts != false ? .system : nil
        var places: [SocketAddress?] = addresses
        // A connection to any loopback address comes from this one.
        if isDialing, HostName.isLoopback(other.host) {
            places.append(try? SocketAddress(ipAddress: "127.0.0.1", port: 0))
        }
        var reason = ""
        for address in places.isEmpty ? [nil] : places {
            let check = HostCheck(address: address, hosts: hosts, lookup: lookup, key: key)
            guard let found = await check.refusal(of: role.own.chain) else { return nil }
            reason = found
        }
        return Refusal(file: role.ownFile, reason: reason, isDialing: isDialing, isAboutHost: true)
    }
}
