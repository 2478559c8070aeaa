// One file that a user has named. Its content says what it is: a copy can have any name.

internal import AviaryJute
internal import AviaryRecords
package import Storage

extension DataPlace {
    /// Takes one log or snapshot; nil if the file is neither.
    package init?(file path: String, in fileSystem: any FileSystem) throws(StorageError) {
        let slash = path.lastIndex(of: "/")
        let name = slash.map { String(path[path.index(after: $0)...]) } ?? path
        let parent = slash.map { String(path[..<$0]) } ?? "."
        let start = try fileSystem.open(path, .read).read(at: 0, count: 48)
        let byName =
            DataFile(.log, named: name, in: parent) ?? DataFile(.snapshot, named: name, in: parent)
        let file: DataFile
        if start.starts(with: "ZKLG".utf8) {
            // The zxid of the first record follows its checksum, length, session and xid.
            let first = start.dropFirst(40).reduce(0 as Int64) { $0 &<< 8 | Int64($1) }
            let byContent = DataFile(.log, Zxid(first), in: parent)
            file = DataFile(.log, named: name, in: parent) ?? byContent
        } else if start.starts(with: "ZKSN".utf8) || DataPlace.compression(start) != nil {
            file = try DataPlace.snapshot(
                at: path, named: byName?.kind == .snapshot ? byName : nil, in: parent,
                DataPlace.compression(start), fileSystem)
        } else if let byName {
            // The beginning is damaged, and the reader says so.
            file = byName
        } else {
            return nil
        }
        self.init(only: file, at: path, in: RenamedFile(path, as: file.path, in: fileSystem))
    }

    private static func compression(_ start: [UInt8]) -> SnapshotCompression? {
        if start.starts(with: [0x1f, 0x8b]) { return .gzip }
        return start.starts(with: [0x82] + Array("SNAPPY".utf8)) ? .snappy : nil
    }

    /// Returns the name that a server would have given the snapshot.
    private static func snapshot(
        at path: String, named: DataFile?, in parent: String, _ compression: SnapshotCompression?,
        _ fileSystem: any FileSystem
    ) throws(StorageError) -> DataFile {
        func file(_ zxid: Zxid) -> DataFile {
            DataFile(.snapshot, zxid, in: parent, compression: compression)
        }
        var listing = SnapshotListing()
        let trailer: SnapshotTrailer
        do throws(StorageError) {
            let files = RenamedFile(path, as: file(.zero).path, in: fileSystem)
            trailer = try SnapshotFileReader.read(file(.zero), in: files, into: &listing)
        } catch {
            // What lies before the damage can still be shown.
            if let named { return named }
            var error = error
            error.path = path
            throw error
        }
        guard let named = named?.zxid else {
            return file(trailer.lastZxid ?? max(trailer.digest?.zxid ?? .zero, listing.latestZxid))
        }
        // A server names a snapshot after its beginning, which can be a little before its end.
        guard let last = trailer.lastZxid, !named.isEpochStart,
            named > last || named.epoch == .zero && last.epoch > .zero
        else { return file(named) }
        return file(last)
    }
}

/// A file system in which one file can also be read under the name that a server would give it.
private final class RenamedFile: FileSystem {
    private let path: String
    private let alias: String
    private let files: any FileSystem

    init(_ path: String, as alias: String, in files: any FileSystem) {
        (self.path, self.alias, self.files) = (path, alias, files)
    }

    private func real(_ name: String) -> String { name == alias ? path : name }

    func open(_ path: String, _ mode: OpenMode) throws(StorageError) -> any FileHandle {
        try files.open(real(path), mode)
    }
    func exists(_ path: String) throws(StorageError) -> Bool { try files.exists(real(path)) }
    func size(of path: String) throws(StorageError) -> Int64 { try files.size(of: real(path)) }
    func list(_ directory: String) throws(StorageError) -> [String] { try files.list(directory) }
    func rename(_ path: String, to newPath: String) throws(StorageError) {
        try files.rename(path, to: newPath)
    }
    func remove(_ path: String) throws(StorageError) { try files.remove(path) }
    func makeDirectory(_ path: String) throws(StorageError) { try files.makeDirectory(path) }
    func syncDirectory(_ path: String) throws(StorageError) { try files.syncDirectory(path) }
    func freeSpace(at path: String) throws(StorageError) -> Int64 {
        try files.freeSpace(at: path)
    }
}
