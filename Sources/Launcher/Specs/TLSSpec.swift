package import Formats

/// The key `tls` of a spec.
package struct TLSSpec: Equatable, Sendable {
    /// Who makes the certificates.
    package enum Certificates: String, CaseIterable, Sendable {
        /// The launcher, with a CA of its own.
        case auto
        /// The user, who names the files in `config`.
        case manual
        case off
    }

    /// The usual life of a certificate, in seconds.
    package static let usualLifetime = 365 * 86_400
    /// The possible ones.
    package static let lifetimes = 10...3650 * 86_400

    package var certificates: Certificates
    /// The goal in a spec; in the launcher's record, the last stage that all servers have reached.
    package var stage: TLSStage
    /// The life of a server's certificate, in seconds.
    package var lifetime = TLSSpec.usualLifetime
    /// Further names and addresses in the certificate of each server.
    package var names: [String] = []

    package init(_ certificates: Certificates) {
        self.certificates = certificates
        stage = certificates == .off ? .off : .required
    }

    /// The value in a spec.
    package var json: JSONValue {
        guard self != TLSSpec(certificates) else { return .string(certificates.rawValue) }
        let life = lifetime % 86_400 == 0 ? "\(lifetime / 86_400)d" : "\(lifetime)s"
        return JSONValue.fields(["certificates": .string(certificates.rawValue)])
            .setting("plainClients", stage == .required ? nil : .bool(true))
            .setting("lifetime", lifetime == TLSSpec.usualLifetime ? nil : .string(life))
            .setting("names", names.isEmpty ? nil : .list(names.map { .string($0) }))
    }

    /// The value in YAML and in messages.
    package var text: String { json.string ?? json.text }

    /// The value in the launcher's record.
    package var words: [String] { [certificates.rawValue, stage.name, String(lifetime)] + names }

    package init?(words: [String]) {
        guard words.count >= 3, let certificates = Certificates(rawValue: words[0]),
            let stage = TLSStage(name: words[1]), let lifetime = Int(words[2]),
            TLSSpec.lifetimes.contains(lifetime)
        else { return nil }
        (self.certificates, self.stage, self.lifetime) = (certificates, stage, lifetime)
        names = Array(words.dropFirst(3))
    }

    /// Returns the keys of zoo.cfg, which go before the keys `config` of the spec.
    ///
    /// `folder` has the files that the launcher issues.
    package func keys(folder: String, config: [ConfigEntry]) -> [ConfigEntry] {
        guard stage != .off else { return [] }
        // Servers that have had TLS with each other before accept no plain connection in between.
        let keys = stage.keys.filter { $0.key != "portUnification" || !config.hasQuorumTLS }
        guard certificates == .manual else {
            return keys
                + ["ssl.", "ssl.quorum."].flatMap { prefix in
                    [
                        ConfigEntry(
                            key: prefix + "keyStore.location", value: folder + "/server.pem"),
                        ConfigEntry(key: prefix + "trustStore.location", value: folder + "/ca.pem"),
                    ]
                }
        }
        // The stores for clients also serve between the servers, unless those have their own.
        let stores = config.filter(\.isOfStore)
        guard !stores.contains(where: { $0.key.hasPrefix("ssl.quorum.") }) else { return keys }
        return keys
            + [ConfigEntry]().overlaid(by: stores).map {
                ConfigEntry(key: "ssl.quorum." + $0.key.dropFirst(4), value: $0.value)
            }
    }
}

extension EnsembleSpec {
    package var tlsStage: TLSStage { tls?.stage ?? .off }

    /// Whether the launcher issues the certificates of the servers.
    package var hasOwnCA: Bool { tls?.certificates == .auto }

    /// The reason why only the launcher can start these servers; nil if other tools can.
    package var refusalOfOtherTools: String? {
        if applications != nil {
            return
                "the key applications works only for servers that the launcher starts. On Kubernetes, use the chart's value applications"
        }
        if backup != nil {
            return "the key backup works only for servers that the launcher starts. Remove it, and "
                + "run a backup as a service of its own. On Kubernetes, use the chart's value backup"
        }
        guard tlsStage != .off else { return nil }
        return
            "the key tls works only for servers that the launcher starts. On Kubernetes, use the "
            + "chart's value tls.auto. Elsewhere, write the keys ssl.keyStore.location and "
            + "ssl.trustStore.location into config, and remove tls"
    }
}

extension ConfigEntry {
    /// Whether the key is about a key store or a trust store.
    var isOfStore: Bool { key.hasPrefix("ssl.") && key.contains("Store.") }
}

extension [ConfigEntry] {
    /// Whether these keys give the servers TLS with each other.
    package var hasQuorumTLS: Bool { last { $0.key == "sslQuorum" }?.value.lowercased() == "true" }

    /// Whether these keys name a key store and a trust store for clients.
    package var hasStores: Bool {
        ["ssl.keyStore.location", "ssl.trustStore.location"].allSatisfy { key in
            contains { $0.key == key }
        }
    }
}
