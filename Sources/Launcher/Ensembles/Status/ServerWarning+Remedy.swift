import Formats
package import Messages
package import ServerProbes

// The commands for warnings in which a server names one of its folders.

extension ServerWarning {
    /// Returns the command that continues with the data in the folder; nil if there is no folder.
    ///
    /// `target` are the options by which a client command reaches the server. `isRemote`: whether
    /// this machine cannot read the server's files.
    package func remedy(server: Int, target: [String], isRemote: Bool) -> Message? {
        guard let folder = folder.map(ShellWord.quoted) else { return nil }
        guard kind == .former else {
            return "\(Remedy(.recover, ["--accept-empty", "--data", folder]))"
                ++ "   # on the machine of server \(server): continues without the missing data"
        }
        let place = isRemote ? "on the machine of server \(server): " : ""
        return "\(Remedy(.restore, [folder, "--path", "/"] + target))"
            ++ "   # \(place)brings that tree back; --plan only shows the changes. If you do not "
            ++ "need it, delete the files"
    }
}
