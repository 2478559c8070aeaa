import ServerHosts
import SystemCalls

/// What a person has done to a server, so that a supervisor leaves it alone.
///
/// The record keeps this, because the server's host may be off, or get another disk.
package enum ServerHold: String, Sendable { case stopped, paused }

extension EnsembleFolder {
    package func hold(of id: Int) -> ServerHold? {
        LauncherFile.firstLine("\(path)/held-\(id)").flatMap(ServerHold.init)
    }

    package func setHold(_ hold: ServerHold?, _ id: Int) {
        guard hold != self.hold(of: id) else { return }
        defer { share() }
        guard let hold else {
            try? Files.removeFile("\(path)/held-\(id)")
            return
        }
        try? LauncherFile.write(hold.rawValue + "\n", to: "\(path)/held-\(id)")
    }
}
