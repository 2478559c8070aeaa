package import Certificates
import Formats
import Messages
import ServerHosts
import Storage

/// The CAs of an ensemble, with their keys; one file, so that each phase begins at once or not at all.
package struct AuthorityRecord: Equatable, Sendable {
    /// How far a replacement of the CA is.
    package enum Phase: String, Sendable {
        /// There is one CA.
        case single
        /// Servers trust both CAs, and applications get their new files.
        case trusting
        /// The same, and the operator has asked for the rest.
        case finishing
        /// Servers get certificates of the new CA.
        case switching
    }

    /// A CA, and the launcher's own certificate from it.
    struct Entry: Equatable {
        let authority: CertificateAuthority
        let launcher: KeyAndCertificate
    }

    package private(set) var phase = Phase.single
    /// The CA that all servers trust.
    private(set) var current: Entry
    private var next: Entry?

    init(ensemble: String, now: Int64) throws {
        let authority = try CertificateAuthority(ensemble: ensemble, now: now)
        let launcher = try authority.issue(
            client: "launcher", isOwn: true, lifetime: CertificateAuthority.lifetime, now: now)
        current = Entry(authority: authority, launcher: launcher)
    }

    /// The certificates of the CAs, as PEM.
    package var trusted: String {
        [current, next].compactMap { $0?.authority.own.certificate }.joined()
    }
    /// The CA that signs for applications.
    package var newest: CertificateAuthority { (next ?? current).authority }
    var issuerOfServers: CertificateAuthority { phase == .switching ? newest : current.authority }
    var isFinishing: Bool { phase == .finishing || phase == .switching }

    /// Adds a second CA, unless there is one.
    mutating func beginReplacement(ensemble: String, now: Int64) throws {
        guard phase == .single else { return }
        (next, phase) = (try AuthorityRecord(ensemble: ensemble, now: now).current, .trusting)
    }

    mutating func beginNextPhase() {
        switch phase {
        case .single: break
        case .trusting: phase = .finishing
        case .finishing: phase = .switching
        case .switching: (current, next, phase) = (next ?? current, nil, .single)
        }
    }

    var text: String {
        let entries = [current, next].compactMap { $0 }.map {
            JSONValue.fields([
                "ca": .string($0.authority.own.pem), "launcher": .string($0.launcher.pem),
            ])
        }
        return JSONValue.fields([
            "version": .integer(1), "phase": .string(phase.rawValue), "authorities": .list(entries),
        ]).text + "\n"
    }

    init?(_ text: String) {
        let json = JSONValue(parsing: text) ?? .null
        let entries = (json["authorities"]?.elements ?? []).compactMap { entry -> Entry? in
            let parts = ["ca", "launcher"].compactMap {
                KeyAndCertificate(pem: entry[$0]?.string ?? "")
            }
            return parts.count == 2 ? Entry(authority: .init(parts[0]), launcher: parts[1]) : nil
        }
        guard json["version"]?.integer == 1,
            let phase = Phase(rawValue: json["phase"]?.string ?? ""),
            entries.count == (phase == .single ? 1 : 2)
        else { return nil }
        (self.phase, current, next) = (phase, entries[0], entries.dropFirst().first)
    }
}

extension EnsembleState {
    /// Returns the CAs, or throws that they are lost.
    func requireAuthority() throws -> AuthorityRecord {
        if let authority { return authority }
        throw LauncherError(
            .wrong,
            "the CA of \(name) is lost: there is no \(folder.authorityPath). Copy it back from where you have "
                ++ "saved it. Or make a new CA, which refuses all present certificates of applications: "
                ++ "\(run: .tlsReplaceCA)")
    }
}
