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

    /// Warns of client ports that other machines can use without TLS and without a login.
    func examineOpenPorts() -> [Finding] {
        let ids = facts.servers.filter {
            $0.unreachable == nil && $0.hasConfiguration && facts.reachedByClients.contains($0.id)
                && $0.settings.servesAnyClient
        }.map(\.id)
        guard !ids.isEmpty else { return [] }
        return [
            Finding(
                "open-to-network", .warning, server: ids.count == 1 ? ids[0] : nil,
                "every machine that reaches \(named(ids)) can read and change all znodes without an "
                    + "ACL: it needs no TLS and no login",
                remedy: editSpec("add the line 'tls: auto'"))
        ]
    }

    /// Warns of quorum and election ports that need no secret, certificate or login.
    func examineQuorumPorts() -> [Finding] {
        // A server that waits for its secret says why. An older release tells nothing.
        let ids = facts.servers.filter { server in
            let isOfOldRelease =
                server.tellsHealth && server.mode != nil && server.hasConfiguration
                && server.settings.servesAnyServer
            return (server.hasOpenQuorumPorts ?? isOfOldRelease)
                && !server.warnings.contains { $0.kind == .secret }
        }.map(\.id)
        guard !ids.isEmpty else { return [] }
        return [
            Finding(
                "quorum-ports-open", .warning, server: ids.count == 1 ? ids[0] : nil,
                "every program that reaches the quorum ports of \(named(ids)) can act as a server, and "
                    + "so read and change all data",
                remedy: facts.isExternal
                    ? byHand(
                        facts.isInPod
                            ? "upgrade with the chart's value serverSecret=true, or render the manifests again"
                            : "give all servers one secret: see \"The secret between servers\" in Reference/SECURITY.md"
                    )
                    : command(.secretRotate, "servers"))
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
    mutating func findReached(_ folders: [ServerFolder]) {
        for folder in folders {
            if folder.clientAddress.map(HostName.isLoopback) != true {
                reachedByClients.insert(folder.server.id)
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
