// Servers that have left the ensemble while their hosts were away. When such a host returns, its server
// starts again and serves clients.

import AviaryRecords
package import Messages
package import ServerHosts
import Specs
import SystemCalls

extension EnsembleState {
    /// The hosts on which a former server may still run.
    package var hostsOfLeftovers: [String] {
        former.filter { leftovers.contains($0.id) }.map(\.host)
    }
}

extension ManagedEnsemble {
    /// Returns the former servers that can still run.
    package func leftovers() -> [ServerFolder] {
        let ids = state.leftovers.subtracting(state.specs.flatMap(\.servers).map(\.id))
        let found = state.former.filter { ids.contains($0.id) }.map {
            ServerFolder($0, of: spec, in: folder.path)
        }
        found.connect()
        return found
    }

    /// Stops the leftovers whose hosts answer, and puts their files aside; it deletes no data.
    package func removeLeftovers(tell: (Message) -> Void) throws {
        guard leftovers().contains(where: { $0.host.problem == nil }) else { return }
        try ChangeLock.holding(folder, for: "doctor") {
            try ManagedEnsemble(folder).removeLeftoversUnderLock(tell: tell)
        }
    }

    /// Does the same for a caller that holds the change lock.
    package func removeLeftoversUnderLock(tell: (Message) -> Void) throws {
        for files in leftovers() where files.host.problem == nil {
            let server = files.server
            // The host can belong to another ensemble by now.
            if let owner = files.configuredIdentity, state.identities.contains(owner) {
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
                try folder.store.update { $0.leftovers.remove(server.id) }
            }
        }
    }
}
