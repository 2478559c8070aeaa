// The question whether Aviary would start from the settings of another server. This module cannot
// answer it, because it does not know the server program: the caller of HostService passes an answer.

package import Storage

/// The settings of a server.
package enum SettingsSource {
    /// A zoo.cfg of this host, with the files that belong to it.
    case file(String)
    /// A container that would be started with these variables and arguments, and with these files on
    /// its volumes.
    case container(
        variables: [String: String], arguments: [String], hostName: String,
        files: any AddingFileSystem)
}

/// Files to which others can be added that exist nowhere else.
package protocol AddingFileSystem: FileSystem {
    /// Adds a file, or replaces one.
    func add(_ text: String, at path: String)
}

/// What Aviary makes of the settings.
package struct SettingsVerdict: Equatable, Sendable {
    /// Why no server would start; nil if one would.
    package var refusal: String?
    /// The settings without effect, each with the reason.
    package var notes: [String]

    package init(refusal: String? = nil, notes: [String] = []) {
        self.refusal = refusal
        self.notes = notes
    }
}
