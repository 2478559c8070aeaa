// The one way in which Aviary takes data out of use without deleting it.

/// Gives files and folders a place where no server starts from them.
///
/// Aviary deletes acknowledged data only if it knows of another copy, or if the operator has named
/// that data. In all other cases it calls this type, and says where the files are now.
package enum SetAside {
    /// Moves a file or a folder into `parent`, and returns its new path; durable on return.
    ///
    /// It gets `name`, with a number after it if that is taken, so it never replaces other data.
    /// `parent` is made if it is missing. It must be on the same disk, so no room is needed.
    @discardableResult
    package static func move(
        _ path: String, into parent: String, as name: String, in fileSystem: any FileSystem
    ) throws(StorageError) -> String {
        if try !fileSystem.exists(parent) { try fileSystem.makeDirectory(parent) }
        let place = parent + "/" + freeName(name, among: try fileSystem.list(parent))
        try fileSystem.rename(path, to: place)
        // The new name first: after a crash, two names are better than none.
        try fileSystem.syncDirectory(parent)
        let former = AtomicFile.parent(of: path)
        if former != parent { try fileSystem.syncDirectory(former) }
        return place
    }

    /// Returns the name, with a number after it if it is taken.
    package static func freeName(_ name: String, among taken: [String]) -> String {
        var (free, number) = (name, 2)
        while taken.contains(free) { (free, number) = ("\(name)-\(number)", number + 1) }
        return free
    }
}
