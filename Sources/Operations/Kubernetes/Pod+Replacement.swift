import AviaryRecords
import Certificates
import EnsemblePlan
import Ensembles
import Messages
import ServerProbes
import SystemCalls

// `aviary tls replace-ca` in a pod. The command writes each phase into the Secret, and every pod issues
// its own certificate for it.

extension Pod {
    /// Begins a replacement of the CA, or with `finishing` completes it; returns whether one is open.
    package func replaceAuthority(finishing: Bool, seconds: Double) async throws -> Bool {
        let api = try KubernetesAPI()
        var present = try await authorities(api)
        guard let orders = try PodCertificateOrders(inEnvironmentOf: self) else { return false }
        guard !finishing || present.next != nil else {
            throw LauncherError(
                "no replacement is open, so the CA stays. To begin one: \(run: .tlsReplaceCA)")
        }
        followAddresses()
        var wanted = present
        wanted.beginReplacement(
            by: try CertificateAuthority(ensemble: set, now: Int64(WallClock.seconds())))
        if finishing, wanted.phase == .trusting { wanted.beginNextPhase() }
        var end = MonotonicClock.seconds() + seconds
        while true {
            _ = try await orders.update(api) { stored, _ in stored == present ? wanted : stored }
            present = try await authorities(api)
            wanted = present
            guard let members = ClusterRecord(try await api.get(.configMaps, recordName)).members
            else {
                throw LauncherError("the ConfigMap \(recordName) names no ensemble yet")
            }
            switch CertificatePlanner.decide(
                try holders(members, orders, present), isFinishing: present.isFinishing)
            {
            case .done: return present.next != nil
            case .beginNextPhase:
                wanted.beginNextPhase()
                end = MonotonicClock.seconds() + seconds
            case .issue(let places), .wait(let places):
                guard MonotonicClock.seconds() < end else {
                    throw LauncherError(
                        .unreachable,
                        "the new certificate is not in use at \(names(of: places.map { members.members[$0].id })). "
                            + "When all pods are ready, type the command again")
                }
                MonotonicClock.sleep(milliseconds: 1000)
            }
        }
    }

    private func holders(
        _ members: Membership, _ orders: PodCertificateOrders, _ authorities: PodAuthorities
    ) throws -> [CertificatePlanner.Holder] {
        let (now, issuer) = (Int64(WallClock.seconds()), authorities.issuerOfServers)
        let own = try issuer.issue(client: "probe", isOwn: true, lifetime: 3600, now: now)
        let places = members.members.map {
            ProbeAddress(host: host(of: $0.id), port: Int($0.client?.port ?? 2181))
        }
        let shown = try Probe.certificates(
            at: places, as: own.clientConfiguration(trusting: authorities.trusted))
        return zip(members.members, shown).map { member, certificate in
            guard let certificate else { return .unreachable }
            var orders = orders
            orders.pod.id = member.id
            return orders.server(authorities, among: members).isMet(
                by: certificate, issuer: issuer, now: now) ? .current : .notShown
        }
    }
}
