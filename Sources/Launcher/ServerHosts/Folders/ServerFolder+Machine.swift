// Whether two host names lead to one machine.

import Specs
import Storage

extension ServerFolder {
    /// Whether this server's folder and process are also found under another host name.
    ///
    /// A copy of the machine has the same files, so the proof is a new file that both names show.
    package func isOnMachine(named host: String) -> Bool {
        var renamed = server
        renamed.host = host
        let other = ServerFolder(renamed, of: spec, in: launcherPath)
        guard (try? other.fileSystem.exists(configurationPath)) == true else { return false }
        let mark = "\(path)/\(UInt64.random(in: .min ... .max)).tmp"
        guard (try? LauncherFile.write("", to: mark, in: other.fileSystem)) != nil else {
            return false
        }
        defer { try? other.fileSystem.remove(mark) }
        return (try? fileSystem.exists(mark)) == true
            && ServerProcess(self).pid == ServerProcess(other).pid
    }
}
