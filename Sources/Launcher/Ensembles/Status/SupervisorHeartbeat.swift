// The files from which the servers take their metrics of the supervisor.
import ServerCore
import ServerHosts
package import Specs
import SystemCalls

extension EnsembleFolder {
    static let heartbeatName = SupervisorNote.fileName

    /// Tells the servers that the supervisor works, if the spec asks for one.
    package func writeHeartbeat(areRepairsStopped: Bool) {
        guard let spec = try? load(), spec.isSupervised else { return }
        let note = SupervisorNote(
            time: WallClock.milliseconds(),
            areRepairsStopped: areRepairsStopped && spec.repair != nil)
        for server in ServerFolder.all(of: spec, in: path) where hold(of: server.server.id) == nil {
            LauncherFile.writeNote(note.text, to: server.heartbeatPath, server.fileSystem)
        }
    }

    /// Ends the metrics of a supervisor that the spec no longer has.
    package func removeHeartbeat(of spec: EnsembleSpec) {
        for server in ServerFolder.all(of: spec, in: path) {
            try? FileTree.removeIfThere(server.heartbeatPath, of: server.fileSystem)
        }
    }
}

extension ServerFolder {
    fileprivate var heartbeatPath: String { "\(dataDirectory)/\(SupervisorNote.fileName)" }
}
