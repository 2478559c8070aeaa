import AviaryRecords
import Certificates
import ContainerImage
import Formats
import Messages
import Runtimes
import ServerDriver
import ServerHosts
import Specs
import SystemCalls

/// Writes the key and certificate of a pod's server, and renews them.
///
/// A pod follows the Secret only while that has a CA of the pod. So a lost Secret locks out no client.
final class PodCertificates {
    private let context: PodContext
    private let orders: PodCertificateOrders
    private var authorities: PodAuthorities?
    private var members: Membership?
    private var issued: CertificateFacts?
    /// When the server's certificate is examined again, and when the Secret.
    private var next = (own: 0.0, secret: 0.0)

    private var pod: Pod { context.pod }
    private var now: Int64 { Int64(WallClock.seconds()) }

    /// Returns nil if the pods have no CA.
    init?(_ context: PodContext) throws(LauncherError) {
        guard let orders = try PodCertificateOrders(inEnvironmentOf: context.pod) else {
            return nil
        }
        (self.context, self.orders) = (context, orders)
    }

    /// Finds or makes the CA, and writes the files with which the server starts.
    func prepare(among members: Membership?) async throws(LauncherError) {
        self.members = members
        do {
            // The mounted Secret can be behind, but with it a server restarts without the API server.
            authorities =
                context.watch.state.isCurrent
                ? nil
                : try PodAuthorities(of: pod) { try? LauncherFile.text("/run/aviary/ca/\($0)") }
            if authorities == nil {
                authorities = try await orders.update(context.api) { stored, _ in
                    try stored ?? PodAuthorities(CertificateAuthority(ensemble: pod.set, now: now))
                }
            }
            _ = try issue()
        } catch { throw LauncherError(String(describing: error)) }
    }

    /// Renews the certificates that are due; the server and the backup reload them.
    func pass(isLast: Bool) async {
        let time = context.thread.now
        guard let own = authorities, time >= next.own || isLast else { return }
        next.own = time + 1
        members = context.control.standing()?.members ?? members
        do {
            if try issue() {
                context.events.step("Renewed", "\(pod.name) has renewed its certificate")
            }
            guard time >= next.secret || isLast, context.watch.state.isCurrent else { return }
            defer { next.secret = context.thread.now + 5 }
            var isLost = false
            let found = try await orders.update(context.api) { stored, secret in
                isLost = stored == nil && !secret.isMarkedFilled
                return isLost ? own : stored
            }
            if isLost {
                context.events.step(
                    "Restored",
                    "\(pod.name) has put the CA back into the Secret \(pod.authorityName)")
            }
            guard let found, found.share(own.trusted) else {
                return context.events.state(.warning, "Certificate", pod.adviceForOtherAuthority)
            }
            authorities = found
        } catch {
            context.events.state(
                .warning, "Certificate", "\(pod.name) cannot renew a certificate: \(error)")
        }
    }

    /// Writes new files if they are due; returns whether they were.
    private func issue() throws -> Bool {
        guard let authorities else { return false }
        let (order, issuer) = (
            orders.server(authorities, among: members), authorities.issuerOfServers
        )
        if let issued, order.isMet(by: issued, issuer: issuer, now: now) { return false }
        let own = try issuer.issue(order, now: now)
        try LauncherFile.write(authorities.trusted, to: PodTLS.trustStore)
        try LauncherFile.write(own.pem, to: PodTLS.keyStore)
        issued = CertificateFacts(pem: own.certificate)
        return true
    }
}

extension PodCertificateOrders {
    /// Returns nil if the pods have no CA.
    init?(inEnvironmentOf pod: Pod) throws(LauncherError) {
        guard let name = ProcessEnvironment[PodTLS.variable],
            !["", TLSStage.off.name].contains(name)
        else { return nil }
        guard TLSStage(name: name) != nil else {
            let names = TLSStage.allCases.map(\.name).joined(separator: ", ")
            throw LauncherError(.wrong, "\(PodTLS.variable) must be one of: \(names)")
        }
        let names = (ProcessEnvironment["AVIARY_POD_TLS_NAMES"] ?? "").split(separator: ",")
        self.init(pod: pod, names: names.map(String.init))
        guard let text = ProcessEnvironment["AVIARY_POD_TLS_SECONDS"], !text.isEmpty else { return }
        guard let seconds = Int64(text), (30...CertificateAuthority.lifetime).contains(seconds)
        else {
            throw LauncherError(
                .wrong, "AVIARY_POD_TLS_SECONDS must be from 30 seconds to ten years")
        }
        lifetime = seconds
    }

    /// Stores the CAs that `change` returns, and what else the Secret lacks; of several pods, one wins.
    func update(
        _ api: KubernetesAPI,
        _ change: (PodAuthorities?, _ secret: JSONValue) throws -> PodAuthorities?
    ) async throws -> PodAuthorities? {
        var failure: (any Error)?
        let secret = try await api.update(.secrets, pod.authorityName) { secret in
            do {
                guard let wanted = try change(PodAuthorities(of: pod, secret.secretText), secret)
                else { return [] }
                return try missing(in: secret, wanted, now: Int64(WallClock.seconds())).map {
                    key, text in
                    JSONValue.Field(key, text.map { JSONValue(secret: $0.utf8) } ?? .null)
                }
            } catch { failure = error }
            return []
        }
        if let failure { throw failure }
        return try PodAuthorities(of: pod, secret.secretText)
    }
}
