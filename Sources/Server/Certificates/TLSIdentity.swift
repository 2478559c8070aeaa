import NIOSSL
import SystemCalls

/// A private key, and the certificates that are shown with it.
struct TLSIdentity {
    let key: NIOSSLPrivateKey
    /// The certificate of the key, then its issuers.
    var chain: [NIOSSLCertificate]
    /// When another entry of the store may replace this one, in seconds since 1970; nil if never.
    var replacedAfter: Int64?

    /// The time in seconds since 1970.
    static var now: Int64 { Int64(WallClock.seconds()) }

    /// Chooses among the entries of a key store as Java does: the first valid one, else the first.
    static func choose(_ entries: [TLSIdentity], now: Int64) -> TLSIdentity? {
        guard var chosen = entries.first(where: { $0.chain.first?.isValid(at: now) ?? false })
        else { return entries.first }
        if entries.count > 1 {
            chosen.replacedAfter = chosen.chain.first.map { Int64($0.notValidAfter) }
        }
        return chosen
    }
}

extension NIOSSLCertificate {
    /// Whether this time, in seconds since 1970, is between the dates of the certificate.
    func isValid(at time: Int64) -> Bool {
        Int64(notValidBefore) <= time && time <= Int64(notValidAfter)
    }
}
