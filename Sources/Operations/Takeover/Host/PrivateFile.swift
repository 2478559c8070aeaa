// Files with the options of a server, which can contain passwords.

import Messages
internal import Storage
import SystemCalls

/// A file that only one user may read.
enum PrivateFile {
    /// Replaces the file as a whole; durable on return.
    static func write(_ text: String, to path: String, for user: UInt32 = OwnProcess.user) throws {
        let fileSystem = POSIXFileSystem()
        let folder = String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
        let new = path + ".tmp"
        try fileSystem.makeDirectory(folder)
        try? fileSystem.remove(new)
        try fileSystem.createPrivately(new)
        let file = try fileSystem.open(new, .update)
        try file.write(Array(text.utf8).rawSpan, at: 0)
        // The largest number keeps the group.
        do { try Files.setOwner(user, .max, of: new) } catch {
            throw LauncherError("\(new) cannot be given to the user \(user)")
        }
        try file.sync()
        try fileSystem.rename(new, to: path)
        try fileSystem.syncDirectory(folder)
    }
}
