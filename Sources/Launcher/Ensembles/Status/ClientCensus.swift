import AviaryJute
package import AviaryRecords
package import Configuration
package import Formats
package import Messages
import ServerHosts
package import Specs

/// Who is connected to the servers of an ensemble, and which policy they follow.
package struct ClientCensus: Sendable {
    /// The connections from one address with the same identities.
    package struct Client: Sendable {
        /// The client for people: `solr at 10.0.0.7`.
        package let text: String
        package let certificate: ClientCertificate?
        package let identities: [Identity]
        package let uses: UsedRights
    }

    package let clients: [Client]
    /// The policy of each server that has told its clients.
    package let policies: [AccessPolicy]
    /// Whether a server answers that knows no policy: Apache ZooKeeper, or an earlier release.
    package let hasOtherProgram: Bool
    /// Whether all servers that answer know readers and lists of paths.
    package let knowsReaders: Bool
    /// A sentence for each server that has not answered.
    package let gaps: [String]

    /// Asks the servers; `authentication` is the administrator's `user:password`.
    package init(
        of spec: EnsembleSpec, in state: EnsembleState?, authentication: String? = nil,
        withUses: Bool = false
    ) {
        var probe = UsageProbe(
            ServerFolder.all(of: spec, in: state?.folder.path ?? "/dev/null"),
            authentication: authentication ?? state?.credential?.authentication,
            isElsewhere: state == nil)
        let answers = probe.ask(Self.question(withUses: withUses))
        self.init(
            answers,
            gaps: probe.silent.map {
                "The clients of server \($0.server) are unknown: \($0.reason)"
            })
    }

    package static func question(withUses: Bool) -> String {
        "connections?identities=true" + (withUses ? "&uses=true" : "")
    }

    /// Reads the answers to `question`.
    package init(_ answers: [JSONValue], gaps: [String]) {
        knowsReaders = answers.allSatisfy { $0["knows_readers"] != nil || $0["policy"] == .null }
        policies = answers.compactMap { $0["policy"].flatMap { AccessPolicy(Array($0.text.utf8)) } }
        hasOtherProgram = answers.contains { $0["policy"] == nil }
        self.gaps =
            gaps
            + (policies.count < answers.count ? ["Some servers do not tell their clients"] : [])
        clients = answers.flatMap { $0["clients"]?.elements ?? [] }.map { client in
            let text =
                "\(client["name"]?.string ?? "a client without a login") at \(client["address"]?.string ?? "?")"
            return Client(
                text: text.filter { $0 >= " " },
                certificate: client["certificate"].flatMap { ClientCertificate(json: $0) },
                identities: (client["identities"]?.elements ?? []).map {
                    Identity(
                        scheme: ByteString($0.elements.first?.string ?? ""),
                        id: ByteString($0.elements.last?.string ?? ""))
                }, uses: UsedRights(client["uses"]))
        }
    }

    /// The applications' certificates that are in use.
    package var certificates: [ClientCertificate] {
        Set(clients.compactMap(\.certificate)).filter { !ClientCertificate.isOwn($0.subject) }
            .sorted { ($0.subject, $0.end) < ($1.subject, $1.end) }
    }

    /// Returns the clients whose application's certificate passes a test.
    package func users(of isMeant: (ClientCertificate) -> Bool) -> [String] {
        let meant = Set(certificates.filter(isMeant))
        return Set(clients.filter { $0.certificate.map(meant.contains) ?? false }.map(\.text))
            .sorted()
    }

    /// Returns whether a server that has answered would accept the certificate with this serial number.
    package func admits(serial: String) -> Bool {
        hasOtherProgram || policies.contains { !$0.revoked.contains(serial) }
    }

    /// Returns the clients that are none of these applications.
    package func strangers(to applications: Applications) -> [String] {
        let policy = AccessPolicy().changed(to: applications)
        return Set(clients.filter { !policy.admits($0.identities) }.map(\.text)).sorted()
    }
}

extension EnsembleSpec {
    /// Whether the servers refuse clients that the spec does not name.
    package var hasApplications: Bool { applications ?? .off != .off }

    /// Why the servers could not tell the applications apart; nil if they can.
    package var obstacleToApplications: String? {
        guard hasApplications, let all = applications?.all else { return nil }
        for settings in ServerFolder.all(of: self, in: "/dev/null").map(\.settings) {
            if settings.access.skipsACLs {
                return "applications need ACLs. Remove skipACL from config"
            }
            if let first = all.first(where: { !$0.subjects.isEmpty }), tlsStage == .off,
                settings.secureClientPort == nil
            {
                return
                    "the application \(first.name) needs a certificate or a login. Write 'tls: auto' into the spec, or give it 'login: NAME'"
            }
            if let first = all.first(where: { !$0.logins.isEmpty }),
                !settings.access.providers.contains(.sasl)
            {
                return
                    "the login of \(first.name) needs SASL. Add to config: authProvider.1: org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
            }
        }
        return nil
    }

    /// Returns the spec with its open values filled in, and throws if its applications cannot work then.
    func completed(by known: EnsembleSpec, notes: inout [String]) throws(LauncherError)
        -> EnsembleSpec
    {
        let whole = naming(known)
        let keepsApplications = applications == nil && known.hasApplications
        let advice =
            "The spec has no key applications, so all of them stay. 'applications: {}' removes them. To serve every "
            + "client as before: \(Remedy(.apply, ["SPEC", "--undo-acls"]).command())"
        if keepsApplications, let obstacle = whole.obstacleToApplications {
            throw LauncherError(.wrong, "\(obstacle).\n\(advice)")
        }
        try whole.checkApplications()
        if keepsApplications { notes.append(advice) }
        if tls == nil, known.tlsStage != .off {
            notes.append("The spec has no key tls, so TLS stays on. 'tls: off' turns it off.")
        }
        return whole
    }

    package func checkApplications() throws(LauncherError) {
        if let obstacleToApplications { throw LauncherError(.wrong, obstacleToApplications) }
    }
}
