// Servers that have left the ensemble while their hosts were away. When such a host returns, its server
// starts again and serves clients.

import AviaryRecords
package import Messages
package import ServerHosts
import Specs
import SystemCalls

extension EnsembleFolder {
    private func leftoverIDs() throws -> [Int] {
        (try text(of: "leftovers") ?? "").split(separator: "\n").compactMap { Int($0) }
    }

    private func saveLeftovers(_ ids: [Int]) throws {
        try LauncherFile.write(
            Set(ids).sorted().map { "\($0)\n" }.joined(), to: path + "/leftovers")
    }

    /// Remembers that a former server must still be stopped and put aside.
    package func noteLeftover(_ id: Int) throws { try saveLeftovers(leftoverIDs() + [id]) }

    /// Returns the former servers that can still run.
    package func leftovers() throws -> [ServerFolder] {
        let ids = try leftoverIDs()
        guard !ids.isEmpty, let spec = try load() else { return [] }
        let members = (spec.servers + (try loadWanted()?.servers ?? [])).map(\.id)
        let found = try readFormerServers().filter {
            ids.contains($0.id) && !members.contains($0.id)
        }
        .map { ServerFolder($0, of: spec, in: path) }
        found.connect()
        return found
    }

    /// Stops the leftovers whose hosts answer, and puts their files aside; it deletes no data.
    package func removeLeftovers(tell: (Message) -> Void) throws {
        guard try leftovers().contains(where: { $0.host.problem == nil }) else { return }
        try exclusively(for: "doctor") { try removeLeftoversUnderLock(tell: tell) }
    }

    /// Does the same for a caller that holds the change lock.
    package func removeLeftoversUnderLock(tell: (Message) -> Void) throws {
        for files in try leftovers() where files.host.problem == nil {
            let server = files.server
            // The host can belong to another ensemble by now.
            if let owner = files.configuredIdentity, (formerIdentities + [identity]).contains(owner)
            {
                files.host.dismantle([files])
                try ServerProcess(files).signal(.kill)
                let version = files.members?.version ?? 0
                try? files.markRemoved(version: version, in: files.fileSystem)
                // Without its unit the server stays stopped, also if a full disk keeps its files here.
                try? files.putAside(version: version)
                guard files.host.problem == nil else { continue }
                tell(
                    Message("\(server.host) is back, and its former server \(server.id) is stopped")
                )
            }
            if files.host.problem == nil {
                try saveLeftovers(leftoverIDs().filter { $0 != server.id })
            }
        }
    }
}
