package import NIOSSL

/// What each of our checks says about a chain, for the fuzzer; nil where a check accepts it.
package struct ChainVerdicts {
    /// The verdict of a handshake.
    package let trust: String?
    /// The verdicts behind the check of signatures, which no changed certificate would pass.
    private let rules: [String?]
    private let isForHost: Bool

    package init(
        _ shown: [NIOSSLCertificate], trusting root: NIOSSLCertificate, host: String, now: Int64
    ) {
        trust = CertificateTrust([root]).blockingRefusal(of: shown, as: .client, now: now)
        let chain = shown.compactMap { try? ChainCertificate($0) }
        rules =
            chain.count < 2
            ? []
            : [.client, .server].map {
                ChainRules(purpose: $0, checksHost: true).refusal(of: chain)
            }
        isForHost = chain.first.map { CertificateNames($0.certificate).include(host) } ?? false
    }

    /// A number that differs for most kinds of verdicts.
    package var outcome: Int {
        ([trust] + rules).reduce(isForHost ? 1 : 0) { $0 * 256 + ($1?.utf8.count ?? 0) }
    }
}
