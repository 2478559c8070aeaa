import AviaryJute
import AviaryMutants

/// Replaces small files as a whole: a reader finds the old or the new content, never a part.
package enum AtomicFile {
    /// Replaces the file at `path`; durable on return.
    ///
    /// Until the new content is complete, it is in `<path>.tmp`, as in Apache ZooKeeper, which may
    /// take it from there after a crash.
    package static func write(
        _ content: [UInt8], to path: String, in fileSystem: any FileSystem, isPrivate: Bool = false
    ) throws(StorageError) {
        if Mutant.filesWrittenInPlace.isOn {
            let file = try fileSystem.open(path, .replace)
            return try file.write(content.rawSpan, at: 0)
        }
        let temporary = path + ".tmp"
        do throws(StorageError) {
            if isPrivate { try remove(temporary, in: fileSystem) }
            let file = try fileSystem.open(temporary, isPrivate ? .privately : .replace)
            try file.write(content.rawSpan, at: 0)
            try file.sync()
            try fileSystem.rename(temporary, to: path)
        } catch {
            try? fileSystem.remove(temporary)
            throw error
        }
        try fileSystem.syncDirectory(parent(of: path))
    }

    /// Returns the whole content; nil if there is no such file.
    ///
    /// - Throws: An error with the code `refused` if the file has more than `sizeMax` bytes.
    package static func read(
        _ path: String, in fileSystem: any FileSystem, sizeMax: Int = 1 << 20
    ) throws(StorageError) -> [UInt8]? {
        do throws(StorageError) {
            let bytes = try fileSystem.open(path, .read).read(at: 0, count: sizeMax + 1)
            guard bytes.count <= sizeMax else { throw StorageError(path, exceeds: sizeMax) }
            return bytes
        } catch  where error.code == .notFound {
            return nil
        }
    }

    /// Removes the file at `path`, if there is one; durable on return.
    package static func remove(_ path: String, in fileSystem: any FileSystem) throws(StorageError) {
        guard try fileSystem.exists(path) else { return }
        try fileSystem.remove(path)
        try fileSystem.syncDirectory(parent(of: path))
    }

    /// Returns the directory of a path.
    package static func parent(of path: String) -> String {
        guard let cut = path.utf8.lastIndex(of: UInt8(ascii: "/")) else { return "." }
        return cut == path.utf8.startIndex ? "/" : String(path[..<cut])
    }
}
