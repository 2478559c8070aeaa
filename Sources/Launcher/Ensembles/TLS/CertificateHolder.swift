package import Certificates
import Configuration
package import EnsemblePlan
import ServerHosts
import Specs
import Storage
import SystemCalls

/// A server, or the backups of an ensemble: the certificate that it must have, and the one that it has.
package struct CertificateHolder {
    /// Nil for the backups.
    let server: ServerFolder?
    package let order: ServerCertificateOrder
    private let path: String
    /// The certificate in its files.
    package private(set) var stored: CertificateFacts?
    package internal(set) var state = CertificatePlanner.Holder.outdated

    private var fileSystem: any FileSystem { server?.fileSystem ?? POSIXFileSystem() }
    package var id: Int? { server?.server.id }
    package var name: String { id.map { "server \($0)" } ?? "backups" }

    /// Reads the files; `specs` are the record, and then the desired spec of a change.
    init(
        _ server: ServerFolder?, of folder: EnsembleFolder, _ specs: [EnsembleSpec],
        _ record: AuthorityRecord, now: Int64
    ) {
        self.server = server
        path = server?.tlsPath ?? folder.backupTLSPath
        let tls = specs.last(where: \.hasOwnCA)?.tls ?? TLSSpec(.auto)
        // A backup is no member, and servers admit only certificates with the host of a member.
        let hosts = specs.flatMap { spec in
            spec.servers.filter { server == nil || $0.id == server?.server.id }.flatMap(spec.hosts)
        }
        order = ServerCertificateOrder(
            name: server.map { "server-\($0.server.id)" } ?? "backup", hosts: hosts + tls.names,
            lifetime: Int64(tls.lifetime), trusted: record.trusted)
        stored = CertificateFacts(pem: text("server.pem"))
        if let stored, order.isMet(by: stored, issuer: record.issuerOfServers, now: now),
            text("ca.pem") == order.trusted
        {
            state = .current
        } else if server?.host.isRemote == true, server?.host.problem != nil {
            state = .unreachable
        }
    }

    private func text(_ name: String) -> String {
        (try? LauncherFile.text("\(path)/\(name)", in: fileSystem)) ?? ""
    }

    /// Writes a new key and certificate.
    ///
    /// The CAs go first, and a server reads them last: its certificate proves that it has them.
    func issue(from record: AuthorityRecord, now: Int64) throws {
        if let server { try LauncherFile.makeDirectory(server.ensemblePath, in: fileSystem) }
        try LauncherFile.makeDirectory(path, in: fileSystem)
        if text("ca.pem") != order.trusted {
            try LauncherFile.write(order.trusted, to: path + "/ca.pem", in: fileSystem)
        }
        let own = try record.issuerOfServers.issue(order, now: now)
        try LauncherFile.write(own.pem, to: path + "/server.pem", in: fileSystem)
    }
}

extension EnsembleSpec {
    /// Returns the names and addresses at which clients and other servers reach a server.
    fileprivate func hosts(of server: ServerSpec) -> [String] {
        let own = [server.host, "localhost", "127.0.0.1", "::1"]
        let address = clientAddress(of: server) ?? "0.0.0.0"
        guard HostName.isWildcard(address) else { return own + [address] }
        let machine = OwnMachine.names.host
        return runtime != .ssh && machine.allSatisfy(\.isASCII) ? own + [machine] : own
    }
}
