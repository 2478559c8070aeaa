// The findings about the key `tls`.

import AviaryRecords
import EnsemblePlan
package import Ensembles
import Messages
import ServerHosts
import ServerProbes
import SystemCalls

extension Doctor {
    static func automaticTLS(of ensemble: ManagedEnsemble) -> [Finding] {
        renewals(of: ensemble) + applications(of: ensemble) + plainPorts(of: ensemble)
    }

    private static func applications(of ensemble: ManagedEnsemble) -> [Finding] {
        guard ensemble.spec.hasOwnCA else { return [] }
        let now = Int64(WallClock.seconds())
        return ensemble.state.issued.filter { $0.isDue(now: now) }.map {
            let date = CalendarDate.parts(milliseconds: $0.end * 1000).date
            return Finding(
                "application-certificate-ending", .warning,
                "the certificate of \($0.name) \($0.end < now ? "expired" : "expires") on \(date)",
                remedy: "\(run: .tlsClient, $0.name)   # if it is gone, add --forget")
        }
    }

    /// Returns what the launcher must do about its own certificates.
    package static func renewals(of ensemble: ManagedEnsemble) -> [Finding] {
        guard ensemble.spec.hasOwnCA else { return [] }
        guard let (record, holders) = try? CertificateKeeper(ensemble.folder).observe(asking: false)
        else {
            return [
                Finding(
                    "ca-missing", .error,
                    "the CA cannot be read from \(ensemble.folder.authorityPath), so no command reaches the servers",
                    preparation:
                        "copy that file back. Or shut out all applications with a new CA: ",
                    remedy: "\(run: .tlsReplaceCA)")
            ]
        }
        do { try CertificateKeeper(ensemble.folder).requireRightClock(for: record) } catch {
            return [Finding("clock-wrong", .error, "\(error)", remedy: "date -u")]
        }
        do { try CertificateKeeper(ensemble.folder).requireAuthorityOfServers() } catch {
            let text = "the servers have another CA than \(ensemble.folder.authorityPath)"
            let remedy = LauncherError(describing: error).remedies.first ?? Remedy(.doctor, [])
            return [
                Finding(
                    "folder-outdated", .error, text,
                    preparation: "use the newer folder. If that is lost: ", remedy: "\(remedy)")
            ]
        }
        var findings: [Finding] = []
        // A supervisor that takes over renews the certificate of its backup first.
        let due = holders.filter {
            $0.state == .outdated && ($0.id != nil || ensemble.supervisorElsewhere == nil)
        }
        if !due.isEmpty {
            let hasEnded = due.contains { Double($0.stored?.end ?? .max) < WallClock.seconds() }
            findings.append(
                Finding(
                    "certificate-due", hasEnded ? .error : .warning,
                    "certificates \(hasEnded ? "have expired" : "are due for renewal"): "
                        + due.map(\.name).joined(separator: ", "),
                    remedy: "\(run: .tlsRenew)", repair: .renewCertificates))
        }
        if record.phase != .single {
            findings.append(
                Finding(
                    "ca-replacement-open", .warning,
                    "the servers still trust the old CA beside the new one",
                    preparation: "give each application its new files, then: ",
                    remedy: "\(run: .tlsReplaceCA, "--finish")"))
        }
        return findings
    }

    /// Tries whether the servers really refuse plain connections: another binary may not know the key.
    package static func plainPorts(of ensemble: ManagedEnsemble) -> [Finding] {
        guard ensemble.spec.tlsStage == .required else { return [] }
        let foreign = ensemble.servers.filter {
            ($0.server.binary ?? $0.spec.image ?? $0.spec.ssh?.binary) != nil
                && ServerProcess($0).pid != nil && $0.startedStage == .required
        }
        let places = foreign.map {
            ProbeAddress(host: $0.clientHost, port: $0.server.ports.client, security: .plain)
        }
        // A TLS server waits for a fifth byte before it refuses.
        return zip(foreign, ProbeAddress.ask("srvr\n", places)).filter {
            ServerSummary($1).mode != nil
        }.map { server, _ in
            Finding(
                "plain-port-open", .error, server: server.server.id,
                "server \(server.server.id) serves clients without TLS: its program does not know aviary.plainClients",
                remedy:
                    "\(run: .roll, server.spec.runtime == .docker ? "--image IMAGE" : "--binary PROGRAM")"
            )
        }
    }
}
