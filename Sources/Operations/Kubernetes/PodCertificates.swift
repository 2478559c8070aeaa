import Certificates
import ContainerImage
import Formats
import Messages
import ServerHosts
import Specs
import Storage
import SystemCalls

/// Writes the key and certificate of a pod's server, and renews them.
///
/// A pod keeps the CA with which it has started. So a lost Secret locks out no running client.
final class PodCertificates {
    private static let mountedFile = "/run/aviary/ca/" + PodCertificateOrders.authorityKey

    private let context: PodContext
    private var orders: PodCertificateOrders
    private var authority: CertificateAuthority?
    private var issued: CertificateFacts?
    /// When the server's certificate is examined again, and when the Secret.
    private var next = (own: 0.0, secret: 0.0)
    private var pod: Pod { context.pod }
    private var now: Int64 { Int64(WallClock.seconds()) }

    /// Returns nil if the pods have no CA.
    init?(_ context: PodContext) throws(LauncherError) {
        guard let name = ProcessEnvironment[PodTLS.variable],
            !["", TLSStage.off.name].contains(name)
        else { return nil }
        guard TLSStage(name: name) != nil else {
            let names = TLSStage.allCases.map(\.name).joined(separator: ", ")
            throw LauncherError(.wrong, "\(PodTLS.variable) must be one of: \(names)")
        }
        let names = (ProcessEnvironment["AVIARY_POD_TLS_NAMES"] ?? "").split(separator: ",")
        self.context = context
        orders = PodCertificateOrders(pod: context.pod, names: names.map(String.init))
        guard let text = ProcessEnvironment["AVIARY_POD_TLS_SECONDS"], !text.isEmpty else { return }
        guard let seconds = Int64(text), (30...CertificateAuthority.lifetime).contains(seconds)
        else {
            throw LauncherError(
                .wrong, "AVIARY_POD_TLS_SECONDS must be from 30 seconds to ten years")
        }
        orders.lifetime = seconds
    }

    /// Finds or makes the CA, and writes the files with which the server starts.
    func prepare() async throws(LauncherError) {
        do {
            // The mounted Secret can be behind, but with it a server restarts without the API server.
            let mounted = context.watch.state.isCurrent ? nil : try Self.text(Self.mountedFile)
            let found =
                if let mounted { try pod.authority(mounted) } else {
                    try await completeSecret()
                }
            try LauncherFile.write(found.own.certificate, to: PodTLS.trustStore)
            try issue(found)
            authority = found
        } catch { throw LauncherError(String(describing: error)) }
    }

    /// Renews the certificates that are due; the server and the backup reload them.
    func pass() async {
        let time = context.thread.now
        guard let authority, time >= next.own else { return }
        next.own = time + 1
        do {
            let order = orders.server(authority)
            if issued.map({ order.isMet(by: $0, issuer: authority, now: now) }) != true {
                try issue(authority)
                context.events.step("Renewed", "\(pod.name) has renewed its certificate")
            }
            guard time >= next.secret, context.watch.state.isCurrent else { return }
            next.secret = time + 3600
            guard try await completeSecret() != authority else { return }
            context.events.state(.warning, "Certificate", pod.adviceForOtherAuthority)
        } catch {
            context.events.state(
                .warning, "Certificate", "\(pod.name) cannot renew a certificate: \(error)")
        }
    }

    private func issue(_ authority: CertificateAuthority) throws {
        let own = try authority.issue(orders.server(authority), now: now)
        try LauncherFile.write(own.pem, to: PodTLS.keyStore)
        issued = CertificateFacts(pem: own.certificate)
    }

    /// Adds what the Secret lacks, and returns its CA; of pods that try it together, one wins.
    private func completeSecret() async throws -> CertificateAuthority {
        var failure: (any Error)?
        let secret = try await context.api.update(.secrets, pod.authorityName) { secret in
            do {
                return try orders.missing(in: secret, now: now).map {
                    JSONValue.Field($0.key, JSONValue(secret: $0.value.utf8))
                }
            } catch { failure = error }
            return []
        }
        if let failure { throw failure }
        return try pod.authority(secret.secretText(PodCertificateOrders.authorityKey) ?? "")
    }

    static func text(_ path: String) throws -> String? {
        try AtomicFile.read(path, in: POSIXFileSystem()).map { String(decoding: $0, as: UTF8.self) }
    }
}
