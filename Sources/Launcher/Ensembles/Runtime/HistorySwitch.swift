// The one way in which a restore and a recovery replace the data of a stopped server.

internal import AviaryRecords
package import ServerHosts
import Specs
package import Storage

/// The switch of one server to another history.
///
/// It has three steps, and it can be interrupted between any two operations:
///
/// 1. `prepare` writes the new history beside the present one, into a staging folder.
/// 2. `putAway` renames the present history. Nothing deletes it.
/// 3. `takeNew` moves the new history into its place.
///
/// The snapshots leave first and arrive last, and no server starts from a log alone. So a server finds
/// the former history, none, or the new one, and never a mixture.
package struct HistorySwitch {
    /// Why the history is replaced; the raw value names the staging folder.
    package enum Reason: String, CaseIterable {
        /// The ensemble keeps its identity, so the two histories must never be in place at one time:
        /// all servers put theirs away before any takes the new one. See `RestoreSteps`.
        case restore = "restoring"
        /// A new identity keeps the two histories apart. The servers switch one after the other,
        /// because the next attempt decides from the disks whether to continue or to undo.
        case recovery = "recovering"
    }

    let reason: Reason
    let server: Int
    /// The directory for snapshots, and then the one for logs if it is another.
    let directories: [String]
    let fileSystem: any FileSystem

    /// Writes the new history beside the present one of every server.
    ///
    /// After an error, nothing has changed.
    package static func prepare(
        _ switches: [HistorySwitch], _ write: (DataDirectories, any FileSystem) throws -> Void
    ) throws {
        do {
            for each in switches {
                try each.removeStaged()
                let new = each.directories.map(each.staging)
                try write(DataDirectories(data: new[0], dataLog: new.last), each.fileSystem)
                for directory in new + each.directories {
                    try each.fileSystem.syncDirectory(directory)
                }
            }
        } catch {
            // The disk may be full.
            for each in switches { each.abandon() }
            throw error
        }
    }

    /// Renames the present history, where a new one waits for its place.
    func putAway(as name: String) throws(StorageError) {
        for directory in directories {
            guard try fileSystem.exists(directory + "/version-2") else { continue }
            if try isWaiting(in: directory) {
                try SetAside.move(
                    directory + "/version-2", into: directory, as: name, in: fileSystem)
            } else if reason == .restore, try !fileSystem.exists(staging(directory)) {
                // No identity would keep this server from starting with its former history.
                throw StorageError(
                    .notFound,
                    "is gone, although server \(server) has not got its data from there: a restore "
                        + "was interrupted", path: staging(directory),
                    advice: "type the restore again")
            }
        }
    }

    /// Moves the new history into its place.
    func takeNew() throws(StorageError) {
        for directory in directories.reversed() where try isWaiting(in: directory) {
            try fileSystem.rename(staging(directory) + "/version-2", to: directory + "/version-2")
            try fileSystem.syncDirectory(directory)
        }
    }

    /// Whether a part of the new history is still in a staging folder.
    var isWaiting: Bool {
        get throws(StorageError) {
            for directory in directories where try isWaiting(in: directory) { return true }
            return false
        }
    }

    /// Removes the staging folders.
    func removeStaged() throws(StorageError) {
        for directory in directories {
            try FileTree.removeIfThere(staging(directory), of: fileSystem)
        }
    }

    /// Removes those staging folders that can be removed.
    func abandon() {
        for directory in directories {
            try? FileTree.removeIfThere(staging(directory), of: fileSystem)
        }
    }

    /// Returns the epoch of the present or of the staged history; nil if it is missing or damaged.
    func epoch(staged: Bool = false) throws(StorageError) -> Epoch? {
        let data = staged ? staging(directories[0]) : directories[0]
        do {
            return try EpochFiles(DataDirectories(data: data), in: fileSystem).stored().current
        } catch  where [.damaged, .refused].contains(error.code) { return nil }
    }

    /// Whether a former history is in the data directory under this name.
    func hasPutAway(_ name: String) throws(StorageError) -> Bool {
        try fileSystem.exists("\(directories[0])/\(name)")
    }

    private func staging(_ directory: String) -> String { "\(directory)/\(reason.rawValue)" }

    private func isWaiting(in directory: String) throws(StorageError) -> Bool {
        try fileSystem.exists(staging(directory) + "/version-2")
    }
}

extension HistorySwitch {
    package init(_ reason: Reason, of files: ServerFolder) {
        let (data, logs) = (files.dataDirectory, files.server.dataLogDir ?? files.dataDirectory)
        self.init(
            reason: reason, server: files.server.id,
            directories: logs == data ? [data] : [data, logs], fileSystem: files.fileSystem)
    }
}

// A recovery performs steps 2 and 3 for one server at a time.
extension HistorySwitch {
    /// The name of the former history between the steps; it marks a switch that has begun.
    private static let replaced = "replaced-by-recovery"

    /// Puts the prepared history in place, as that of a server of the ensemble `identity`.
    package func complete(as identity: String) throws {
        // From here on, a server with the former settings refuses the directories.
        for directory in directories { try write(identity, in: directory) }
        try exchange()
        try removeStaged()
    }

    /// Ends a switch that was interrupted after its first rename.
    ///
    /// A switch begins only after all of the new history was written.
    package func settle() throws(StorageError) {
        for directory in directories where try hasReplaced(in: directory) { return try exchange() }
    }

    /// Makes the server one of the ensemble `identity` again.
    ///
    /// If it has the new history already, that is put aside. Then it gets its data from the others.
    package func withdraw(to identity: String?, hasNewHistory: Bool) throws {
        abandon()
        for directory in directories {
            try write(identity, in: directory)
            guard hasNewHistory, try fileSystem.exists(directory + "/version-2") else { continue }
            try keep("version-2", in: directory)
        }
    }

    private func exchange() throws(StorageError) {
        try putAway(as: HistorySwitch.replaced)
        try takeNew()
        for directory in directories where try hasReplaced(in: directory) {
            try keep(HistorySwitch.replaced, in: directory)
        }
    }

    private func hasReplaced(in directory: String) throws(StorageError) -> Bool {
        try fileSystem.exists("\(directory)/\(HistorySwitch.replaced)")
    }

    /// Gives a history the name under which it stays.
    private func keep(_ name: String, in directory: String) throws(StorageError) {
        let names = try fileSystem.list(directory)
        var number = 1
        while names.contains("before-recovery-\(number)") { number += 1 }
        try SetAside.move(
            "\(directory)/\(name)", into: directory, as: "before-recovery-\(number)", in: fileSystem
        )
    }

    private func write(_ identity: String?, in directory: String) throws {
        try DataIdentity(ensemble: identity, server: ServerID(Int64(server)), directory: directory)
            .write(in: directory, of: fileSystem)
    }
}
