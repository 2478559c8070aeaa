/// The restrictions that systemd puts on a server.
///
/// They never hide a folder or a file that the server needs.
struct SystemdSandbox {
    /// Folders that the server writes to.
    let written: [String]
    /// Files that the server reads, and its program.
    let read: [String]

    private static let temporary = ["/tmp", "/var/tmp"]
    private static let homes = ["/home", "/root", "/run/user"]

    private static func isBelow(_ path: String, _ folders: [String]) -> Bool {
        // Compare only the text, because systemd does not follow links here either.
        let parts = path.split(separator: "/").filter { $0 != "." }
        return folders.contains { parts.starts(with: $0.split(separator: "/")) }
    }

    /// Whether the server needs the machine's /tmp, because systemd empties a private one at each
    /// stop.
    var seesTemporaryFiles: Bool {
        (written + read).contains { Self.isBelow($0, Self.temporary) }
    }

    /// The lines of the unit, without a newline at the end.
    var lines: String {
        let seesHomes = (written + read).contains { Self.isBelow($0, Self.homes) }
        // ReadWritePaths can open a folder in a read-only home, but not in a hidden one.
        let home = "ProtectHome=\(seesHomes ? "read-only" : "yes")\n"
        guard seesTemporaryFiles else { return home + "PrivateTmp=yes" }
        let lost = written.filter { Self.isBelow($0, Self.temporary) }
        guard !lost.isEmpty else { return home + "PrivateTmp=no" }
        return home + """
            # \(lost.joined(separator: ", ")): many systems empty this folder when they start. Move the data to
            # another dataDir before you rely on it. A private /tmp would be emptied at each stop of the server.
            PrivateTmp=no
            """
    }
}
