package import Certificates
package import Configuration
import Messages
import ServerHosts

/// A certificate that an application has got; `tls/issued.json` lists them.
package struct IssuedCertificate: Codable, Hashable, Sendable {
    package let name: String
    /// The dates, in seconds since 1970.
    package let start: Int64, end: Int64
    /// The serial number of its CA.
    let issuer: String
    /// Its own serial number; nil if an earlier release has listed it.
    package var serial: String?
    var revoked: Bool?

    package var isRevoked: Bool { revoked == true }

    /// Whether it is in its last 30 days, and in the last third of its life.
    package func isDue(now: Int64) -> Bool { end - now < min(30 * 86_400, (end - start) / 3) }

    package func isSigned(by authority: CertificateAuthority) -> Bool { issuer == authority.serial }
}

extension CertificateAuthority {
    fileprivate var serial: String {
        (CertificateFacts(pem: own.certificate)?.serial ?? []).map { String($0, radix: 16) }
            .joined(separator: ":")
    }
}

extension EnsembleState {
    /// The last certificate of each application that is not revoked, by name.
    package var issued: [IssuedCertificate] {
        Dictionary(allIssued.filter { !$0.isRevoked }.map { ($0.name, $0) }) { $1 }.values.sorted {
            $0.name < $1.name
        }
    }

    /// The serial numbers that the servers must refuse.
    package var revoked: Set<String> { Set(allIssued.filter(\.isRevoked).compactMap(\.serial)) }

    /// The applications' certificates whose CA the servers trust, by name and then by age.
    package var allIssued: [IssuedCertificate] {
        guard let record = authority else { return [] }
        return certificates.filter {
            $0.isSigned(by: record.current.authority) || $0.isSigned(by: record.newest)
        }
    }
}

extension CertificateKeeper {
    /// Records a certificate, so that it can be revoked, and then writes the files of its application.
    package func issue(client name: String, lifetime: Int64, to path: String) throws
        -> IssuedCertificate
    {
        try exclusively {
            let record = try folder.state.requireAuthority()
            try requireRightClock(for: record)
            let now = now
            let own = try record.newest.issue(client: name, lifetime: lifetime, now: now)
            let new = IssuedCertificate(
                name: name, start: now, end: now + lifetime, issuer: record.newest.serial,
                serial: ClientCertificate(pem: own.certificate)?.serial)
            let before = try folder.state.allIssued
            try save(before.filter { $0.name != name || $0.end > now } + [new])
            do { try ClientBundle.write(own, trusted: record.trusted, to: path) } catch {
                try save(before)
                throw error
            }
            return new
        }
    }

    /// Ends the warnings about an application; its certificate stays valid.
    package func forget(client name: String) throws {
        try exclusively {
            guard try folder.state.issued.contains(where: { $0.name == name }) else {
                throw LauncherError(.misused, "no certificate of \(name) is on record")
            }
            try save(folder.state.allIssued.filter { $0.name != name || $0.isRevoked })
        }
    }

    /// Marks the certificate with this serial number, or all with this name; `others` may not be listed yet.
    package func revoke(_ word: String, others: [ClientCertificate]) throws -> [IssuedCertificate] {
        try exclusively {
            let record = try folder.state.requireAuthority()
            var all = try folder.state.allIssued
            for other in others
            where !all.contains(where: { $0.serial == other.serial })
                && !ClientCertificate.isOwn(other.subject)
            {
                guard
                    let issuer = [record.newest, record.current.authority].first(where: {
                        $0.subject == other.issuer
                    })
                else { continue }
                let name = String(other.subject.dropFirst("CN=".count))
                all.removeAll { $0.serial == nil && $0.name == name && $0.end == other.end }
                all.insert(
                    IssuedCertificate(
                        name: name, start: other.start, end: other.end, issuer: issuer.serial,
                        serial: other.serial), at: 0)
            }
            let places = all.indices.filter {
                all[$0].name == word || all[$0].serial == ClientCertificate.serial(word) ?? ""
            }
            guard !places.isEmpty, places.allSatisfy({ all[$0].serial != nil }) else {
                throw LauncherError(
                    .misused,
                    "the certificates of \(word) are not on record, or not from this CA. Name the file: \(run: .tlsRevoke, "FOLDER/client.pem")"
                )
            }
            for place in places { all[place].revoked = true }
            try save(all)
            return places.map { all[$0] }
        }
    }

    private func save(_ all: [IssuedCertificate]) throws {
        try folder.store.update { $0.certificates = all.sorted { $0.name < $1.name } }
    }
}
