/// The files beside zoo.cfg by which a launcher gives its running server new settings.
///
/// Files work in every runtime, and also while a limit keeps the launcher from connecting.
package struct ReloadFiles: Sendable {
    private let folder: Substring

    /// Names the files for the zoo.cfg at this absolute path.
    package init(beside path: String) {
        folder = path[..<(path.lastIndex(of: "/") ?? path.startIndex)]
    }

    /// The launcher's stamp; without it, no launcher has started the server.
    package var stamp: String { folder + "/started" }
    /// The server writes it if it can reload, with the `checksum` of the JAAS file in force.
    package var offer: String { folder + "/reload.offer" }
    /// The wanted zoo.cfg; the server removes it when it is done.
    package var request: String { folder + "/reload.request" }
    /// A copy of the JAAS file for the request: a container does not see that a mounted file was replaced.
    package var logins: String { folder + "/reload.jaas" }
    /// Why the server has refused the request.
    package var refusal: String { folder + "/reload.refusal" }

    /// Returns the FNV-1a hash of a text.
    package static func checksum(of text: String) -> String {
        let hash = text.utf8.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
        return String(hash, radix: 16)
    }
}
