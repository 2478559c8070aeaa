// The files from which the servers take their metrics of the supervisor.
import ServerCore
import ServerHosts
import Specs
import SystemCalls

extension ManagedEnsemble {
    static let heartbeatName = SupervisorNote.fileName

    /// Whether this machine operates the servers of other hosts, and was never asked to supervise them.
    package var isOnlyAttached: Bool {
        spec.runtime == .ssh && FileStatus(folder.attachedPath) != nil
    }

    /// Tells the servers that the supervisor works, if the spec asks for one.
    package func writeHeartbeat() {
        guard spec.isSupervised else { return }
        let note = SupervisorNote(
            time: WallClock.milliseconds(),
            areRepairsStopped: state.repairs.failure != nil && spec.repair != nil)
        for server in state.serverFolders where state.holds[server.server.id] == nil {
            LauncherFile.writeNote(note.text, to: server.heartbeatPath, server.fileSystem)
        }
    }

    /// Ends the metrics of a supervisor that the spec no longer has.
    package func removeHeartbeat() {
        for server in state.serverFolders {
            try? FileTree.removeIfThere(server.heartbeatPath, of: server.fileSystem)
        }
    }
}

extension ServerFolder {
    fileprivate var heartbeatPath: String { "\(dataDirectory)/\(SupervisorNote.fileName)" }
}
