// What happens to the files of former members.

import AviaryRecords
import EnsemblePlan
internal import ServerHosts
import Specs
internal import Storage

extension ManagedEnsemble {
    /// Handles former members before all servers start: an interrupted change can leave servers
    /// that cannot start.
    ///
    /// A server that the desired spec contains is started to join. The files of the others are
    /// moved to the folder `removed`.
    mutating func settleFormerServers() throws {
        let wanted = try folder.loadWanted()
        for server in servers where server.state == .former && ServerProcess(server).pid == nil {
            let id = server.server.id
            guard let members = server.members else { continue }
            if wanted?.servers.contains(where: { $0.id == id }) ?? false {
                try server.write(toJoin: members, in: server.fileSystem)
            } else if spec.servers.count > 1 {
                if server.ensemblePath != folder.path {
                    // On this machine, a folder with this name keeps the id in memory.
                    try POSIXFileSystem().makeDirectory("\(folder.path)/\(id)")
                }
                try server.putAside(version: members.version)
                try folder.putAside(id, version: members.version)
                spec.servers.removeAll { $0.id == id }
            }
        }
    }
}

extension EnsembleFolder {
    /// The folder with the files of former members.
    private var removedPath: String { path + "/removed" }

    /// The ids of former members, in the order in which they left; they are never given again.
    ///
    /// A folder name consists of the id and the version of the members when the server left.
    var formerIDs: [Int] {
        let names = (try? POSIXFileSystem().list(removedPath)) ?? []
        let all = names.compactMap { name -> (id: Int, version: UInt64)? in
            let parts = name.split(separator: "-")
            guard let id = parts.first.flatMap({ Int($0) }) else { return nil }
            return (id, parts.dropFirst().first.flatMap { UInt64($0, radix: 16) } ?? 0)
        }
        return all.sorted { ($0.version, $0.id) < ($1.version, $1.id) }.map(\.id)
    }

    /// Returns the folder with a former member's files; the newest one if the id was a member
    /// several times.
    package func formerPlace(of id: Int) -> String? {
        let names = (try? POSIXFileSystem().list(removedPath)) ?? []
        return names.filter { $0.hasPrefix("\(id)-") }
            .max { ($0.count, $0) < ($1.count, $1) }.map { "\(removedPath)/\($0)" }
    }

    /// Moves a former member's files to a place where no command finds them.
    package func putAside(_ id: Int, version: Int64) throws {
        let fileSystem = POSIXFileSystem()
        let own = "\(path)/\(id)"
        guard try fileSystem.exists(own) else { return }
        try fileSystem.makeDirectory(removedPath)
        let version = String(UInt64(bitPattern: version), radix: 16)
        try fileSystem.rename(own, to: "\(removedPath)/\(id)-\(version)")
        try fileSystem.syncDirectory(path)
    }
}
