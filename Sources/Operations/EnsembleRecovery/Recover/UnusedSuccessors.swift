import AviaryRecords
import Ensembles
import ServerHosts
import Specs
import Storage

/// Puts aside what interrupted recoveries have prepared for servers that the ensemble does not get.
struct UnusedSuccessors {
    let folder: EnsembleFolder
    /// The end of the recovered history, after which the folders are named.
    let last: Zxid
    let output: RecoveryOutput

    /// Notes the servers that `next` has and `present` has not, before they get any file.
    ///
    /// An interrupted attempt may have given the same id to another host.
    func begin(_ next: EnsembleSpec, after present: EnsembleSpec) throws {
        let new = next.servers.filter { server in !present.servers.contains { $0.id == server.id } }
        for old in try folder.state.successors
        where new.contains(where: { $0.id == old.id && $0.host != old.host }) {
            putAsideOnHost(ServerFolder(old, of: next, in: folder.path))
        }
        try folder.store.update {
            $0.successors = $0.successors.filter { !new.map(\.id).contains($0.id) } + new
        }
    }

    /// Puts aside all noted servers that are not members of `spec`.
    ///
    /// Their ids are never given again. So call it only when no further attempt will choose ids.
    func end(with spec: EnsembleSpec) throws {
        for server in try folder.state.successors
        where !spec.servers.contains(where: { $0.id == server.id }) {
            let files = ServerFolder(server, of: spec, in: folder.path)
            putAsideOnHost(files)
            try folder.store.putAside(
                server: server.id, version: last.rawValue, isRemote: files.host.isRemote)
        }
        try folder.store.update { $0.successors = [] }
    }

    /// Moves the folder away on its host.
    ///
    /// A failure is only reported, and the recovery goes on.
    private func putAsideOnHost(_ files: ServerFolder) {
        do { try files.putAside(version: last.rawValue) } catch {
            output.note("\(files.path) on \(files.server.host) stays, but is not used: \(error)")
        }
    }
}
