// The identity of an ensemble, and the settings that all its servers are given.

internal import Configuration
import Formats
package import Messages
internal import ServerHosts
package import Specs
package import Storage

extension EnsembleFolder {
    private var identityPath: String { path + "/identity" }

    /// The name by which the servers recognize each other and their data.
    ///
    /// Nil for an ensemble that is older than this feature.
    package var identity: String? { LauncherFile.firstLine(identityPath) }

    /// Creates the identity once: the ensemble's name and 64 random bits, so that two ensembles of
    /// one name differ.
    func makeIdentity() throws(StorageError) {
        guard identity == nil else { return }
        try LauncherFile.write(newIdentity + "\n", to: identityPath)
    }

    private var newIdentity: String {
        let digits = String(UInt64.random(in: .min ... .max), radix: 16)
        return "\(name)." + String(repeating: "0", count: 16 - digits.count) + digits
    }

    private var nextIdentityPath: String { path + "/identity.next" }

    /// The identity that an interrupted recovery has begun to give the servers; nil if there is
    /// none.
    package var nextIdentity: String? {
        // The adoption may have been interrupted, too.
        LauncherFile.firstLine(nextIdentityPath).flatMap { $0 == identity ? nil : $0 }
    }

    /// What the interrupted recovery has noted; nil if there is none, or if an earlier release has
    /// begun it.
    package var recoveryNote: String? {
        guard nextIdentity != nil,
            let bytes = try? AtomicFile.read(nextIdentityPath, in: POSIXFileSystem())
        else { return nil }
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
        return lines.count > 1 ? String(lines[1]) : nil
    }

    /// The options of the interrupted recovery, to be typed again; nil if there is none.
    ///
    /// They are empty if an earlier release has begun it. Then `recover` proposes them.
    package var openRecovery: String? {
        guard nextIdentity != nil else { return nil }
        return recoveryNote.flatMap { JSONValue(parsing: $0) }?["options"]?.string ?? ""
    }

    /// Throws if a recovery was interrupted.
    ///
    /// Then some servers have the new data and the new identity, and no server can start.
    package func requireRecovered() throws(LauncherError) {
        guard let options = openRecovery else { return }
        throw LauncherError(
            "a recovery of \(name) was interrupted. Type the same again: "
                ++ "\(run: .recover, "--ensemble", name, options)")
    }

    /// Returns the identity with which the ensemble continues after a recovery.
    ///
    /// It stays the same if the recovery is interrupted and repeated. `note` is one line for that
    /// case: from now on, the disks do not tell any more what was lost.
    package func prepareNextIdentity(noting note: String) throws(StorageError) -> String {
        let next = nextIdentity ?? newIdentity
        try LauncherFile.write("\(next)\n\(note)\n", to: nextIdentityPath)
        share()
        return next
    }

    private var formerIdentitiesPath: String { path + "/identity.former" }

    /// The identities that the ensemble had before it was recovered, the oldest first.
    ///
    /// Backups from that time have them.
    package var formerIdentities: [String] {
        let bytes = (try? AtomicFile.read(formerIdentitiesPath, in: POSIXFileSystem())) ?? nil
        return String(decoding: bytes ?? [], as: UTF8.self).split(separator: "\n").map(String.init)
    }

    /// Records that the ensemble continues the one with this identity, and so may continue its backup.
    package func noteFormerIdentity(_ identity: String) throws(StorageError) {
        let former = formerIdentities
        guard !former.contains(identity) else { return }
        let text = (former + [identity]).map { $0 + "\n" }.joined()
        try LauncherFile.write(text, to: formerIdentitiesPath)
    }

    /// Gives the ensemble the prepared identity.
    ///
    /// Servers with the former one cannot join any more.
    package func adoptNextIdentity() throws(StorageError) {
        guard let next = nextIdentity else { return }
        if let identity { try noteFormerIdentity(identity) }
        try LauncherFile.write(next + "\n", to: identityPath)
        try POSIXFileSystem().remove(nextIdentityPath)
    }

    /// Gives up the prepared identity: the servers keep the present one.
    package func forgetNextIdentity() throws(StorageError) {
        if nextIdentity != nil { try POSIXFileSystem().remove(nextIdentityPath) }
    }

    private var begunPath: String { path + "/begun" }

    /// Whether the ensemble is known to have had a leader.
    ///
    /// Then no server may begin a new history, wherever the data is now.
    package var hasBegun: Bool { (try? POSIXFileSystem().exists(begunPath)) ?? false }

    /// Records that the ensemble has a leader, or had one.
    package func markBegun() throws(StorageError) {
        guard !hasBegun, !isGone else { return }
        try LauncherFile.write("", to: begunPath)
        share()
    }

    /// Returns the keys of zoo.cfg that every server is given, before those of the spec.
    ///
    /// If the operator's credential was lost, the servers keep the digest that they have.
    package func given(of spec: EnsembleSpec) -> [ConfigEntry] {
        var entries: [ConfigEntry] = []
        let digest = (operatorCredential ?? newCredential)?.digest ?? lastDigest(of: spec)
        if digest != nil || identity != nil {
            // These are not the defaults; without them, no server could ever be added.
            entries += [
                ConfigEntry(key: "reconfigEnabled", value: "true"),
                ConfigEntry(key: "standaloneEnabled", value: "false"),
            ]
        }
        if let digest {
            entries.append(ConfigEntry(key: OperatorCredential.digestKey, value: digest))
        }
        if let identity {
            entries += [
                ConfigEntry(key: "aviary.ensemble", value: identity),
                // A file permits a new history; an empty disk alone does not.
                ConfigEntry(key: "db.autocreate", value: "false"),
            ]
        }
        return entries
    }

    /// Returns the digest from the first zoo.cfg that contains one.
    private func lastDigest(of spec: EnsembleSpec) -> String? {
        for server in ServerFolder.all(of: spec, in: path) {
            let bytes = try? AtomicFile.read(server.configurationPath, in: server.fileSystem)
            guard let bytes = bytes ?? nil else { continue }
            let file = PropertiesFile(String(decoding: bytes, as: UTF8.self))
            if let digest = file[OperatorCredential.digestKey]?.value { return digest }
        }
        return nil
    }
}
