package import Storage
import SystemCalls

/// Whole directories.
package enum FileTree {
    /// Deletes a file or a directory on any host; does nothing if there is none.
    package static func removeIfThere(
        _ path: String, of fileSystem: any FileSystem
    ) throws(StorageError) {
        guard try fileSystem.exists(path) else { return }
        if let remover = fileSystem as? any TreeRemover { return try remover.removeTree(path) }
        try remove(path, in: POSIXFileSystem())
    }

    /// Deletes a file, or a directory with everything in it.
    package static func remove(
        _ path: String, in fileSystem: POSIXFileSystem
    ) throws(StorageError) {

        // Do not follow links: their targets do not belong to the ensemble.
        if FileStatus(path, followingLink: false)?.kind == .directory {
            for name in try fileSystem.list(path) {
                try remove(path + "/" + name, in: fileSystem)
            }
            do { try Files.removeDirectory(path) } catch {
                throw StorageError(
                    .permission, "cannot be removed (\(error))", path: path)
            }
        } else {
            try fileSystem.remove(path)
        }
    }
}
