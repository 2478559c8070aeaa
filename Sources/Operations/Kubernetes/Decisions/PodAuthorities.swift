import Certificates
import Ensembles
import Messages

/// The CAs in the pods' Secret: one, or two while it is replaced in the phases of `CertificatePlanner`.
struct PodAuthorities: Equatable {
    static let currentKey = "authority.pem", nextKey = "next.pem", phaseKey = "phase"

    private(set) var current: CertificateAuthority
    private(set) var next: CertificateAuthority?
    private(set) var phase = AuthorityRecord.Phase.single

    init(_ authority: CertificateAuthority) { current = authority }

    /// Reads the keys of the Secret; nil if it has no CA.
    init?(of pod: Pod, _ text: (String) -> String?) throws(LauncherError) {
        guard let stored = text(Self.currentKey) else { return nil }
        current = try pod.authority(stored)
        guard let second = text(Self.nextKey) else { return }
        next = try pod.authority(second)
        phase = text(Self.phaseKey).flatMap(AuthorityRecord.Phase.init) ?? .trusting
    }

    private var all: [CertificateAuthority] { [current, next].compactMap { $0 } }
    /// The certificates of the CAs, as PEM.
    var trusted: String { all.map(\.own.certificate).joined() }
    /// The CA that signs for applications.
    var newest: CertificateAuthority { next ?? current }
    var issuerOfServers: CertificateAuthority { phase == .switching ? newest : current }
    var isFinishing: Bool { phase == .finishing || phase == .switching }

    /// The keys of the Secret, with nil for those that it must not have.
    var keys: [String: String?] {
        [
            Self.currentKey: current.own.pem, Self.nextKey: next?.own.pem,
            Self.phaseKey: next == nil ? nil : phase.rawValue, "ca.pem": trusted,
        ]
    }

    /// Whether one of the CAs is in this trust store, so that they are a phase of the same history.
    func share(_ trusted: String) -> Bool { all.contains { trusted.contains($0.own.certificate) } }

    mutating func beginReplacement(by new: CertificateAuthority) {
        if next == nil { (next, phase) = (new, .trusting) }
    }

    mutating func beginNextPhase() {
        switch phase {
        case .single: break
        case .trusting: phase = .finishing
        case .finishing: phase = .switching
        case .switching: self = PodAuthorities(newest)
        }
    }
}
