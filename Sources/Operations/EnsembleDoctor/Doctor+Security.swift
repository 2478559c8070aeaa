// Certificates that the servers refuse from each other, and ports that are open to everybody.

internal import Certificates
internal import Configuration
internal import Messages
internal import Runtimes
internal import ServerHosts
internal import ServerProbes
internal import Specs
internal import Storage

extension Doctor {
    /// Returns one finding for each refused certificate, however many servers have it.
    func examineCertificates() -> [Finding] {
        let groups = Dictionary(grouping: facts.refusals.keys.sorted()) { facts.refusals[$0] }
        return groups.sorted { $0.value[0] < $1.value[0] }.compactMap { refusal, ids in
            guard let refusal else { return nil }
            let task =
                refusal.isDialing
                ? "name a certificate for clientAuth in ssl.quorum.client.keyStore.location"
                : "name a certificate for serverAuth in ssl.quorum.keyStore.location"
            let trust = "ssl.quorum.\(refusal.isDialing ? "[server.]" : "")trustStore.location"
            return Finding(
                "certificate-refused",
                refusal.isAboutHost && !facts.areAddressesKnown ? .warning : .error,
                server: ids.count == 1 ? ids[0] : nil,
                "\(named(ids)): other servers refuse \(refusal.file): \(refusal.reason)",
                remedy: editSpec(
                    "\(task), with the server's host and within the constraints of its CA, "
                        + "and that CA in \(trust)"))
        }
    }

    /// Warns of ports that other machines can use without TLS and without a login.
    func examineOpenPorts() -> [Finding] {
        let servers = facts.servers.filter { $0.unreachable == nil && $0.hasConfiguration }
        let forClients = servers.filter {
            facts.reachedByClients.contains($0.id) && $0.settings.servesAnyClient
        }
        let forServers = servers.filter {
            facts.reachedByServers.contains($0.id) && $0.settings.servesAnyServer
        }
        let risks = [
            (forClients, "read and change all znodes without an ACL"),
            (forServers, "act as a server of the ensemble"),
        ].filter { !$0.0.isEmpty }
        guard !risks.isEmpty else { return [] }
        let ids = Set((forClients + forServers).map(\.id)).sorted()
        return [
            Finding(
                "open-to-network", .warning, server: ids.count == 1 ? ids[0] : nil,
                "every machine that reaches \(named(ids)) can "
                    + risks.map(\.1).joined(separator: ", and ") + ": it needs no TLS and no login",
                remedy: editSpec("add the line 'tls: auto'"))
        ]
    }
}

extension ServerConfiguration {
    fileprivate var servesAnyClient: Bool {
        plainClients != .refuse && !access.requiresLogin && !access.enforced
    }

    fileprivate var servesAnyServer: Bool {
        (!usesQuorumTLS || isQuorumPortUnified) && !quorumLogin.isDemanded
    }
}

extension DoctorFacts {
    /// Notes the servers whose ports other machines can reach.
    mutating func findReached(_ folders: [ServerFolder], runtime: RuntimeKind) {
        for folder in folders {
            if folder.clientAddress.map(HostName.isLoopback) != true {
                reachedByClients.insert(folder.server.id)
            }
            // Containers have a network of their own.
            if runtime != .docker, !HostName.isLoopback(folder.server.host) {
                reachedByServers.insert(folder.server.id)
            }
        }
    }

    /// Lets each server check the certificates of the others; `files` returns the files of a server.
    mutating func compareCertificates(of spec: EnsembleSpec, _ files: (Int) -> (any FileSystem)?) {
        // Expired certificates, and the launcher's own, have other findings.
        guard !spec.hasOwnCA,
            !servers.flatMap(\.warnings).contains(where: { $0.kind == .certificates && $0.isError })
        else { return }
        areAddressesKnown = spec.runtime == .process
        let all = servers.filter { $0.unreachable == nil }.compactMap { server in
            files(server.id).flatMap {
                PeerCertificates(
                    server.settings, host: server.host, addresses: server.addresses ?? [], in: $0)
            }.map { (id: server.id, certificates: $0) }
        }
        for (id, certificates) in all {
            let others = all.filter { $0.id != id }.map(\.certificates)
            refusals[id] = OwnThread("certificates").wait { await certificates.refusal(by: others) }
        }
    }
}
