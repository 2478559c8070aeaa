// The default of all servers that Aviary configures and something else starts.

/// The key by which empty servers wait for all voters before they begin a history.
///
/// It needs no file that a first start consumes, so it also holds when the same files are deployed again.
package enum FirstStartKey {
    package static let name = "aviary.firstStartNeedsAll"

    /// The keys by which a user or a launcher decides in another way who may begin a history.
    private static let deciding = [name, "aviary.serverCount", "db.autocreate=false"]

    /// Returns whether a server needs the key, given its other settings as `KEY=VALUE`.
    package static func isNeeded(beside settings: [String]) -> Bool {
        !settings.contains { setting in deciding.contains { setting.contains($0) } }
    }
}
