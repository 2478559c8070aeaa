package import Certificates
import Messages
import ServerHosts

/// The last certificate that an application has got; `tls/issued.json` lists them.
package struct IssuedCertificate: Codable, Equatable, Sendable {
    package let name: String
    /// The dates, in seconds since 1970.
    package let start: Int64, end: Int64
    /// The serial number of its CA.
    let issuer: String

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

extension CertificateKeeper {
    /// The applications' certificates whose CA the servers trust, by name.
    package var issued: [IssuedCertificate] {
        guard let record = try? folder.loadAuthority() else { return [] }
        let all: [IssuedCertificate] = JSONFile.value(try? folder.text(of: "tls/issued.json")) ?? []
        return all.filter {
            $0.isSigned(by: record.current.authority) || $0.isSigned(by: record.newest)
        }
    }

    /// Writes the files of an application, and records them.
    package func issue(client name: String, lifetime: Int64, to path: String) throws
        -> IssuedCertificate
    {
        try exclusively {
            guard let record = try folder.loadAuthority() else { throw folder.lostAuthority }
            try requireRightClock(for: record)
            let now = now
            let own = try record.newest.issue(client: name, lifetime: lifetime, now: now)
            try ClientBundle.write(own, trusted: record.trusted, to: path)
            let new = IssuedCertificate(
                name: name, start: now, end: now + lifetime, issuer: record.newest.serial)
            try save(issued.filter { $0.name != name } + [new])
            return new
        }
    }

    /// Ends the warnings about an application; its certificate stays valid.
    package func forget(client name: String) throws {
        try exclusively {
            guard issued.contains(where: { $0.name == name }) else {
                throw LauncherError(.misused, "no certificate of \(name) is on record")
            }
            try save(issued.filter { $0.name != name })
        }
    }

    private func save(_ all: [IssuedCertificate]) throws {
        try LauncherFile.write(
            JSONFile.text(all.sorted { $0.name < $1.name }), to: folder.path + "/tls/issued.json")
    }
}
