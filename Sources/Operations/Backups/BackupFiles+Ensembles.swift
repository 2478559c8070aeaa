// A backup that knows only addresses follows each ensemble that answers there, also a new installation.
// So each part records its ensemble, and `keep` applies only to the parts of the present one.

internal import DataHistory
internal import Ensembles
import Messages
internal import ServerDriver
internal import Storage

extension BackupFiles {
    /// Records the ensemble of the observer's leader in the newest part; false if that has another one.
    func claimPart(for condition: GuestServer.Condition) throws(StorageError) -> Bool {
        guard condition.isInStep, let identity = condition.ensemble else { return true }
        let part = try part
        if let known = try ensemble(of: part) { return known == identity }
        try AtomicFile.write(Array(identity.utf8), to: part + "/ensemble", in: POSIXFileSystem())
        return true
    }

    /// Returns the outdated paths that may be deleted, and sets outdated parts of other ensembles aside.
    func sparingOtherEnsembles(
        _ outdated: [String], say: (Message) -> Void
    ) throws(StorageError) -> [String] {
        let fileSystem = POSIXFileSystem()
        let parts = try BackupFolder.numbers(in: path, of: fileSystem).map {
            BackupFolder.place($0, in: path)
        }
        var owners: [String?] = []
        for part in parts { owners.append(try ensemble(of: part)) }
        var own = outdated
        for (part, owner) in zip(parts, owners) where owner != owners[owners.count - 1] {
            own.removeAll { ($0 + "/").hasPrefix(part + "/") }
            guard outdated.contains(part) else { continue }
            let place = try SetAside.move(
                part, into: "\(path)/\(EarlierBackups.name(for: owner))",
                as: String(part.dropFirst(path.count + 1)), in: fileSystem)
            say("the history of an earlier ensemble is now in \(place), until you delete it")
        }
        return own
    }

    private func ensemble(of part: String) throws(StorageError) -> String? {
        try AtomicFile.read(part + "/ensemble", in: POSIXFileSystem()).map {
            String(decoding: $0, as: UTF8.self)
        }
    }
}
