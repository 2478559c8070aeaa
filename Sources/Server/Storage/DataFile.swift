import AviaryMutants
package import AviaryRecords

/// A log or a snapshot, identified by its name.
///
/// The first transaction in `log.1f` is 0x1f. When `snapshot.1f` was begun, the last applied
/// transaction was 0x1f.
///
/// The first part of a name, up to a dot, is the kind, and the second part is a hexadecimal number.
/// Apache ZooKeeper ignores further parts, so it treats `snapshot.1f.tmp` as a snapshot. Therefore
/// the names of our unfinished files begin differently.
package struct DataFile: Equatable, Sendable {
    /// The kind of a file.
    package enum Kind: String, Sendable {
        case log
        case snapshot
    }

    /// The kind of the file.
    package let kind: Kind
    /// The number in the file's name.
    package let zxid: Zxid
    /// The directory of the file.
    package let directory: String
    /// The name of the file in its directory.
    package let name: String

    /// The path of the file.
    package var path: String { directory + "/" + name }

    /// Makes the name for a new file.
    package init(
        _ kind: Kind, _ zxid: Zxid, in directory: String, compression: SnapshotCompression? = nil
    ) {
        self.kind = kind
        self.zxid = zxid
        self.directory = directory
        self.name = kind.rawValue + "." + zxid.hex + (compression?.suffix ?? "")
    }

    /// Makes a file from its name; nil if it is not a name of this kind.
    package init?(_ kind: Kind, named name: String, in directory: String) {
        let parts = name.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count >= 2, parts[0] == kind.rawValue,
            let number = UInt64(parts[1], radix: 16), !parts[1].hasPrefix("+")
        else { return nil }
        self.kind = kind
        self.zxid = Zxid(Int64(bitPattern: number))
        self.directory = directory
        self.name = name
    }

    /// Returns the files of a kind in a directory, ordered by number.
    package static func list(
        _ kind: Kind, in directory: String, of fileSystem: any FileSystem
    ) throws(StorageError) -> [DataFile] {
        var files: [DataFile] = []
        let names =
            Mutant.failedListingIsEmpty.isOn
            ? (try? fileSystem.list(directory)) ?? [] : try fileSystem.list(directory)
        for name in names {
            if let file = DataFile(kind, named: name, in: directory) { files.append(file) }
        }
        return files.sorted { ($0.zxid, $0.name) < ($1.zxid, $1.name) }
    }

    /// Returns the files of `logs` that may hold `start` or a later transaction.
    ///
    /// These are the files with this number or a higher one, and the last file before them.
    static func holding(from start: Zxid, of logs: [DataFile]) -> [DataFile] {
        let first = logs.lastIndex { $0.zxid < start } ?? logs.startIndex
        return Array(logs[first...])
    }
}
