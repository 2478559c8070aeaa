// The repairs of `doctor --fix`.

internal import Ensembles
internal import ServerHosts
internal import Storage
import SystemCalls

extension ManagedEnsemble {
    /// Makes the repairs that the findings offer, and tells `report` of each; false if there is none.
    package mutating func repair(_ findings: [Finding], report: (String) -> Void) throws -> Bool {
        let repairs = findings.compactMap(\.repair)
        guard !repairs.isEmpty else { return false }
        try exclusively(for: "doctor") { ensemble in
            for repair in repairs {
                report(repair.text)
                try ensemble.carryOut(repair)
            }
        }
        _ = wait(seconds: 10, until: \.isReady)
        return true
    }

    /// Carries out the repair that a finding offers; no repair can cost data or the quorum.
    private mutating func carryOut(_ repair: Finding.Repair) throws {
        switch repair {
        case .writeMyID(let id):
            guard let server = servers.first(where: { $0.server.id == id }) else { return }
            // Write the file on the server's host, which may be another machine.
            try AtomicFile.write(
                Array("\(id)\n".utf8), to: server.dataDirectory + "/myid", in: server.fileSystem)
        case .makeDirectory(let path):
            for server in servers
            where [server.path, server.dataDirectory, server.server.dataLogDir].contains(path) {
                try server.fileSystem.makeDirectory(path)
            }
        case .start(let id): _ = try start(id)
        case .removeLeftovers: try removeLeftoversUnderLock { _ in }
        case .renewCertificates: try CertificateKeeper(folder).renew()
        case .resume(let id):
            guard let server = servers.first(where: { $0.server.id == id }) else { return }
            try ServerProcess(server).signal(.resume)
            try folder.store.update { $0.holds[id] = nil }
        case .makePrivate(let path):
            do { try Files.setMode(0o600, of: path) } catch {
                throw StorageError(.permission, "its permissions cannot be changed", path: path)
            }
        }
    }
}

extension Finding.Repair {
    fileprivate var text: String {
        switch self {
        case .writeMyID(let id): "write the myid file of server \(id)"
        case .makeDirectory(let path): "create \(path)"
        case .start(let id): "start server \(id)"
        case .removeLeftovers: "stop the former servers"
        case .renewCertificates: "renew the certificates"
        case .resume(let id): "resume server \(id)"
        case .makePrivate(let path): "make \(path) unreadable to other users"
        }
    }
}
