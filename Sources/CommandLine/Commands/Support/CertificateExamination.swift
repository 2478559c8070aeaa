import Configuration
import EnsembleDoctor
import Ensembles
import Messages
import ServerDriver
import ServerHosts
import ServerProbes
import Specs
import Storage

// Reads the dates of certificates from their files. A server tells them only while it serves, and an
// expired certificate can be the reason why it does not.

extension DoctorFacts {
    /// Adds the warnings about the certificates of an ensemble of the launcher.
    mutating func readCertificates(of ensemble: ManagedEnsemble) {
        for place in servers.indices where servers[place].unreachable == nil {
            let folder = ensemble.servers.first { $0.server.id == servers[place].id }
            if let folder { readCertificates(at: place, in: folder.fileSystem) }
        }
    }

    /// Adds the warnings about the certificates of a spec whose servers run on this machine.
    mutating func readCertificates(of spec: EnsembleSpec) {
        guard spec.runtime == .process else { return }
        for place in servers.indices { readCertificates(at: place, in: POSIXFileSystem()) }
    }

    private mutating func readCertificates(at place: Int, in fileSystem: any FileSystem) {
        let told = servers[place].warnings
        let found = CertificateWatch(servers[place].settings, in: fileSystem).warnings
        servers[place].warnings = told + found.filter { !told.contains($0) }
    }
}

extension ChangeOptions {
    /// Warns about certificates near their end, before a change of servers on this machine.
    ///
    /// Refuses the change if one between the servers has expired: a restarted server could not join.
    func checkCertificates(of source: DesiredStateSource) throws {
        guard source.wanted.runtime == .process else { return }
        var texts: [String] = []
        var hasExpired = false
        let path = ensemble.place.home.folder(source.name).path
        for folder in ServerFolder.all(of: source.wanted, in: path) {
            let settings = ServerConfiguration.parse(
                folder.configurationText, file: folder.configurationPath
            ).configuration
            let watch = CertificateWatch(settings, in: POSIXFileSystem())
            let new = watch.warnings.map(\.text).filter { !texts.contains($0) }
            texts += new
            if settings.usesQuorumTLS, watch.hasExpiredForPeers { hasExpired = true }
        }
        for text in texts { Program.note("warning: \(text)") }
        guard hasExpired, !acceptOutage else { return }
        throw LauncherError(
            "nothing was changed: a server that starts with an expired certificate cannot join the "
                + "others. Renew the file and type the command again, or add --accept-outage")
    }
}
