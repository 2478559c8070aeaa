import ServerProbes
package import Storage
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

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
        var status = stat()
        // Do not follow links: their targets do not belong to the ensemble.
        if unsafe lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR {
            for name in try fileSystem.list(path) {
                try remove(path + "/" + name, in: fileSystem)
            }
            guard unsafe rmdir(path) == 0 else {
                throw StorageError(
                    .permission, "cannot be removed (\(Platform.text(of: errno)))", path: path)
            }
        } else {
            try fileSystem.remove(path)
        }
    }
}
