import Configuration
import NIOSSL

/// Selects the versions of TLS and the cipher suites.
enum TLSVersions {
    /// Applies the settings of zoo.cfg.
    ///
    /// `prefix` is the beginning of their keys.
    static func choose(
        _ settings: TLSSettings, _ prefix: String, _ configuration: inout TLSConfiguration
    ) throws(TLSProblem) {
        try chooseVersions(settings, prefix, &configuration)
        try chooseCipherSuites(settings, prefix, &configuration)
    }

    private static func chooseVersions(
        _ settings: TLSSettings, _ prefix: String, _ configuration: inout TLSConfiguration
    ) throws(TLSProblem) {
        guard !settings.protocols.isEmpty else { return }
        let known: [String: TLSVersion] = ["TLSv1.2": .tlsv12, "TLSv1.3": .tlsv13, "TLS": .tlsv13]
        let wanted = Set(settings.protocols.compactMap { known[$0] })
        guard !wanted.isEmpty else {
            throw TLSProblem(
                "\(prefix)enabledProtocols=\(settings.protocols.joined(separator: ",")): only "
                    + "TLSv1.2 and TLSv1.3 are supported")
        }
        configuration.minimumTLSVersion = wanted.contains(.tlsv12) ? .tlsv12 : .tlsv13
        configuration.maximumTLSVersion = wanted.contains(.tlsv13) ? .tlsv13 : .tlsv12
    }

    /// Selects the cipher suites.
    ///
    /// Java uses the names of the standard, and the library their numbers.
    ///
    /// A version without any of the suites is disabled. The library itself chooses among the suites
    /// of TLS 1.3.
    private static func chooseCipherSuites(
        _ settings: TLSSettings, _ prefix: String, _ configuration: inout TLSConfiguration
    ) throws(TLSProblem) {
        guard !settings.cipherSuites.isEmpty else { return }
        let known = settings.cipherSuites.filter { cipherSuites[$0] != nil }
        guard !known.isEmpty else {
            throw TLSProblem(
                "\(prefix)ciphersuites: contains no known suite. Choose from "
                    + cipherSuites.keys.sorted().joined(separator: ", "))
        }
        let older = known.filter { !suitesOfVersion13.contains($0) }
        if older.isEmpty {
            guard configuration.maximumTLSVersion != .tlsv12 else {
                throw missing("TLSv1.2", prefix)
            }
            configuration.minimumTLSVersion = .tlsv13
            return
        }
        configuration.cipherSuiteValues = older.compactMap { cipherSuites[$0] }
        if older.count == known.count {
            guard configuration.minimumTLSVersion != .tlsv13 else {
                throw missing("TLSv1.3", prefix)
            }
            configuration.maximumTLSVersion = .tlsv12
        }
    }

    private static func missing(_ version: String, _ prefix: String) -> TLSProblem {
        TLSProblem(
            "\(prefix)ciphersuites has no suite of \(version), the only version that "
                + "\(prefix)enabledProtocols allows; add one, or remove one of the two keys")
    }

    private static let suitesOfVersion13: Set<String> = [
        "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256",
    ]

    private static let cipherSuites: [String: NIOTLSCipher] = [
        "TLS_AES_128_GCM_SHA256": .TLS_AES_128_GCM_SHA256,
        "TLS_AES_256_GCM_SHA384": .TLS_AES_256_GCM_SHA384,
        "TLS_CHACHA20_POLY1305_SHA256": .TLS_CHACHA20_POLY1305_SHA256,
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256": .TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
        "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384": .TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256": .TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384": .TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256":
            .TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
        "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256":
            .TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
        "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA": .TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
        "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA": .TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
        "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA": .TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA,
        "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA": .TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA,
        "TLS_RSA_WITH_AES_128_GCM_SHA256": .TLS_RSA_WITH_AES_128_GCM_SHA256,
        "TLS_RSA_WITH_AES_256_GCM_SHA384": .TLS_RSA_WITH_AES_256_GCM_SHA384,
    ]
}
