// The dates at which the certificates of a server expire.

import AviaryRecords
package import Configuration
import Formats
import NIOSSL
package import Storage
import X509

/// The end of one certificate in a key store or a trust store.
package struct CertificateEnd: Equatable, Sendable {
    /// The time before the end from which a server warns, in seconds.
    private var warnedAhead: Int64 = 30 * 86_400
    private let file: String
    private let subject: String
    /// The end, in seconds since 1970.
    package let time: Int64
    /// Whether the server cannot do without the certificate.
    ///
    /// This is false for a further CA in the trust store, which nothing may use any more.
    package let isNeeded: Bool

    /// Reads the certificates of one kind of port.
    ///
    /// Of several certificates with one subject, the latest counts: a renewed CA often stands beside the
    /// former one. A server's own certificate always counts.
    package static func read(
        _ settings: TLSSettings, prefix: String, in fileSystem: any FileSystem
    ) throws(TLSProblem) -> [CertificateEnd] {
        var settings = settings
        settings.peerCertificate = .none
        let stores = try TLSStores(settings, prefix: prefix, in: fileSystem)
        // A server that dials checks the certificate of one that accepts, and the other way round.
        let ofServers = ends(shownBy: stores.accepting, checkedBy: stores.dialing)
        let ofClients = ends(shownBy: stores.dialing, checkedBy: stores.accepting)
        return ofServers + ofClients.filter { !ofServers.contains($0) }
    }

    private static func ends(
        shownBy shower: TLSStores.Role, checkedBy checker: TLSStores.Role
    ) -> [CertificateEnd] {
        let (chain, trusted) = (shower.own.chain, checker.trusted ?? [])
        let issuers = chain.compactMap { parsed($0)?.issuer }
        let isOnly = Set(trusted.map(name)).count == 1
        let own = chain.map { CertificateEnd($0, in: shower.ownFile, isNeeded: true) }
        let others = trusted.map { certificate in
            let isIssuer = parsed(certificate).map { issuers.contains($0.subject) } ?? false
            return CertificateEnd(
                certificate, in: checker.trustedFile, isNeeded: isOnly || isIssuer)
        }
        func isRenewed(_ end: CertificateEnd, in all: [CertificateEnd]) -> Bool {
            all.contains { $0.subject == end.subject && $0.time > end.time }
        }
        var ends = Array(own.prefix(1))
        ends += own.dropFirst().filter { !isRenewed($0, in: own + others) }
        ends += others.filter { !isRenewed($0, in: others) }
        return ends
    }

    private init(_ certificate: NIOSSLCertificate, in file: String, isNeeded: Bool) {
        self.file = file
        self.subject = CertificateEnd.name(certificate)
        self.time = Int64(certificate.notValidAfter)
        self.isNeeded = isNeeded
        // Aviary renews its own certificates, so a short life is no reason for a warning.
        guard subject.hasSuffix(",O=" + CertificateAuthority.organization) else { return }
        let life = time - Int64(certificate.notValidBefore) - CertificateAuthority.backdating
        warnedAhead = min(warnedAhead, max(0, life / 6))
    }

    private static func name(_ certificate: NIOSSLCertificate) -> String {
        let bytes = (try? certificate.toDERBytes()) ?? []
        return PlainText.short(
            AviaryRecords.DistinguishedName.subject(of: bytes) ?? "without a name")
    }

    private static func parsed(_ certificate: NIOSSLCertificate) -> Certificate? {
        try? ChainCertificate(certificate).certificate
    }

    /// Whether this is a further CA that expired so long ago that no client can depend on it.
    private func isLeftover(at now: Int64) -> Bool { !isNeeded && now - time > 7 * 86_400 }

    /// Returns one sentence for each file with such CAs, as a bundle of public CAs has them.
    package static func leftovers(among ends: [CertificateEnd], at now: Int64) -> [String] {
        Dictionary(grouping: ends.filter { $0.isLeftover(at: now) }, by: \.file).map { file, all in
            "\(file) has CAs that expired over a week ago and that the server does not need: "
                + "\(Set(all.map(\.subject)).count), such as \(all[0].subject)"
        }.sorted()
    }

    /// Returns the warning about this certificate; nil for a leftover, or an end more than 30 days away.
    ///
    /// `now`: seconds since 1970.
    package func warning(at now: Int64) -> (text: String, isError: Bool)? {
        guard time - now < warnedAhead, !isLeftover(at: now) else { return nil }
        let parts = CalendarDate.parts(milliseconds: time * 1000)
        let hasEnded = now > time
        return (
            "the certificate \(subject) in \(file) \(hasEnded ? "expired" : "expires") on "
                + "\(parts.date) \(parts.clock) UTC: TLS connections that need it "
                + (hasEnded ? "fail" : "will fail"),
            hasEnded && isNeeded
        )
    }
}
