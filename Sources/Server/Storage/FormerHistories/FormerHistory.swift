import AviaryMutants
package import AviaryRecords

/// The logs and snapshots that a server had before it cut or replaced its history.
///
/// They are in a folder below `version-2`, and with `dataLogDir` in two folders of the same name. The
/// files are hard links, so they take no room while the server has them too. `aviary restore` reads such
/// a folder like any data directory. Apache ZooKeeper and earlier releases ignore it.
package struct FormerHistory: Equatable, Sendable {
    /// Why the server has left the history; the raw value begins the name of the folder.
    package enum Kind: String, Sendable {
        /// Nothing proves that the leader has all acknowledged writes, or that it lacks one.
        case cut
        /// The leader lacks transactions that were committed.
        case diverged
        /// The other servers have another tree after the same transactions.
        case differing
        /// An administrator has restored a snapshot.
        case replaced
    }

    /// The name of a folder, without the number that makes it unique.
    package struct Label: Equatable, Sendable {
        package let kind: Kind
        /// The last zxid of the history; for `cut`, the one from which the server has continued.
        package let zxid: Zxid

        package init(_ kind: Kind, _ zxid: Zxid) { (self.kind, self.zxid) = (kind, zxid) }

        /// Reads the last part of a path; nil if it names no former history.
        package init?(path: String) {
            let parts = (path.split(separator: "/").last ?? "").split(separator: "-")
            guard parts.count >= 2, let kind = Kind(rawValue: String(parts[0])),
                let number = Int64(parts[1], radix: 16)
            else { return nil }
            self.init(kind, Zxid(number))
        }

        /// Whether the files may be the only copy of acknowledged writes, and the operator must decide.
        var isAlarming: Bool { kind == .diverged || kind == .differing }

        var name: String { "\(kind.rawValue)-\(max(zxid, .zero).hex)" }
    }

    /// The most histories of the kind `cut` that a server keeps.
    package static let cutCountMax = 3
    /// The file that names the other one of two folders.
    private static let noteName = "otherFolder"

    package let label: Label
    /// The folder of the snapshots.
    package let snapshots: String
    /// The folder of the logs; often the same.
    package let logs: String

    init(_ label: Label, named name: String, in directories: DataDirectories) {
        self.label = label
        snapshots = directories.snapshots + "/" + name
        logs = directories.logs + "/" + name
    }

    /// The one or two folders.
    package var folders: [String] { snapshots == logs ? [snapshots] : [snapshots, logs] }

    /// Whether the files may be the only copy of acknowledged writes, and the operator must decide.
    package var isAlarming: Bool { label.isAlarming }

    /// Returns the former histories in these directories, oldest first.
    package static func list(
        _ directories: DataDirectories, in fileSystem: any FileSystem
    ) throws(StorageError) -> [FormerHistory] {
        var names = Set(try fileSystem.list(directories.snapshots))
        if directories.logs != directories.snapshots {
            names.formUnion(try fileSystem.list(directories.logs))
        }
        return names.compactMap { name in
            Label(path: name).map { FormerHistory($0, named: name, in: directories) }
        }.sorted { ($0.label.zxid, $0.snapshots) < ($1.label.zxid, $1.snapshots) }
    }

    /// Returns the folder that has the rest of the history in `folder`; nil if there is none.
    package static func otherFolder(
        of folder: String, in fileSystem: any FileSystem
    ) throws(StorageError) -> String? {
        try AtomicFile.read(folder + "/" + noteName, in: fileSystem, sizeMax: 4096)
            .map { String(decoding: $0.dropLast(), as: UTF8.self) }
    }

    /// Lets each of two folders name the other one, unless it does; release 0.3 has not done that.
    package func join(in fileSystem: any FileSystem) throws(StorageError) {
        guard snapshots != logs else { return }
        for (folder, other) in [(snapshots, logs), (logs, snapshots)] {
            guard try fileSystem.exists(folder),
                try FormerHistory.otherFolder(of: folder, in: fileSystem) != other
            else { continue }
            try AtomicFile.write(
                Array((other + "\n").utf8), to: folder + "/" + FormerHistory.noteName,
                in: fileSystem)
        }
    }

    /// Deletes the folders; does nothing for one that is gone.
    func remove(in fileSystem: any FileSystem) throws(StorageError) {
        for folder in folders {
            do throws(StorageError) {
                for name in try fileSystem.list(folder) {
                    try fileSystem.remove(folder + "/" + name)
                }
                try fileSystem.removeDirectory(folder)
            } catch  where error.code == .notFound {
                // Another process has removed the folder.
            }
        }
    }

    /// Deletes the oldest histories of the kind `cut` beyond `cutCountMax`, but never the `newest` one.
    static func removeOldCuts(
        in directories: DataDirectories, sparing newest: FormerHistory,
        of fileSystem: any FileSystem
    ) throws(StorageError) {
        let cuts = try list(directories, in: fileSystem).filter {
            $0.label.kind == .cut || Mutant.divergedHistoryPurged.isOn
        }
        let surplus = Mutant.cutsPileUp.isOn ? 0 : max(0, cuts.count - cutCountMax)
        for history in cuts.filter({ $0 != newest }).prefix(surplus) {
            try history.remove(in: fileSystem)
        }
    }
}
