import AviaryRecords
import Storage

// What clean-up jobs and people do to whole files. A server must have its whole history afterwards,
// or notice the loss and get the database from its leader.

extension EnsembleSimulation {
    /// Deletes, empties or exchanges logs or snapshots of a running server.
    func loseFiles(_ host: Int, _ random: inout SeededGenerator) {
        let server = servers[host]
        let fileSystem = server.fileSystem
        guard mayDecay(host), server.replica != nil, !fileSystem.isPowerless else { return }
        let content: CrashPoint.Content = random.chance(2, in: 3) ? .log : .snapshot
        let paths = fileSystem.durablePaths.filter {
            $0.contains("/version-2/\(content.rawValue).")
        }
        guard let path = random.pick(paths), let other = random.pick(paths) else { return }
        server.isDecaying = true
        let accident = ["file deleted", "all deleted", "file emptied", "files swapped"][
            random.below(4)]
        trace { "\(server.id): \(accident): \(path), \(other)" }
        count(accident)
        // A server that goes on also sends its logs to learners.
        if random.chance(1, in: 2) { crash(host) }
        switch accident {
        case "file deleted": fileSystem.rearrange([path: nil])
        case "all deleted": for path in paths { fileSystem.rearrange([path: nil]) }
        case "file emptied":
            fileSystem.rearrange([path: nil])
            fileSystem.install([], at: path)
        default: if path != other { fileSystem.rearrange([path: other, other: path]) }
        }
    }

    /// Checks that a server which has found its history incomplete had a reason.
    func checkLoss(_ server: SimulatedServer) {
        guard let lost = server.disk?.takeLoss() else { return }
        count("loss noticed")
        server.lost = max(server.lost, lost)
        if !server.isDecaying, slips == nil {
            fail("S18: server \(server.id) misses files, but has lost none")
        }
    }
}
