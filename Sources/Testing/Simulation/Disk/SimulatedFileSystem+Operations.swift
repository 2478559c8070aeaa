package import Storage

// What a server can do with its simulated disk.

extension SimulatedFileSystem {
    /// Returns the names in a directory, sorted.
    package func list(_ directory: String) throws(StorageError) -> [String] {
        try checkPower(directory)
        if let count = listingsUntilError {
            listingsUntilError = count > 0 ? count - 1 : nil
            guard count > 0 else {
                throw StorageError(.inputOutput, "cannot be listed, as planned", path: directory)
            }
        }
        guard directories.contains(directory) else { throw Self.missing(directory) }
        return (Array(names.keys) + directories).filter {
            Self.parent(of: $0) == directory && $0 != "/"
        }
        .map { String($0.dropFirst(directory == "/" ? 1 : directory.count + 1)) }.sorted()
    }

    /// Returns whether a file or directory exists.
    package func exists(_ path: String) throws(StorageError) -> Bool {
        try checkPower(path)
        return names[path] != nil || directories.contains(path)
    }

    /// Returns the size of a file in bytes.
    package func size(of path: String) throws(StorageError) -> Int64 {
        try open(path, .read).size()
    }

    /// Opens a file.
    package func open(_ path: String, _ mode: OpenMode) throws(StorageError) -> any FileHandle {
        try checkPower(path)
        if mode == .replace || mode == .privately && names[path] == nil {
            try replace(path)
        }
        guard let number = names[path], let file = files[number] else { throw Self.missing(path) }
        return SimulatedFileHandle(self, file, path: path)
    }

    private func replace(_ path: String) throws(StorageError) {
        guard directories.contains(Self.parent(of: path)) else { throw Self.missing(path) }
        let losesPower = try willChange(.create, path)
        if let file = names[path] {
            files[file]?.apply(.truncate(size: 0))
        } else {
            files[nextFile] = SimulatedFile()
            rename([(path, nextFile)], in: Self.parent(of: path))
            nextFile += 1
        }
        try changed(path, losesPower)
    }

    /// Renames a file.
    package func rename(_ path: String, to newPath: String) throws(StorageError) {
        guard let file = names[path] else { throw Self.missing(path) }
        let losesPower = try willChange(.rename, path)
        rename([(path, nil), (newPath, file)], in: Self.parent(of: newPath))
        try changed(path, losesPower)
    }

    /// Removes a file.
    package func remove(_ path: String) throws(StorageError) {
        try checkPower(path)
        guard names[path] != nil else { throw Self.missing(path) }
        let losesPower = try willChange(.remove, path)
        rename([(path, nil)], in: Self.parent(of: path))
        try changed(path, losesPower)
    }

    /// Gives a file a second name.
    package func link(_ path: String, to newPath: String) throws(StorageError) {
        guard let file = names[path] else { throw Self.missing(path) }
        let losesPower = try willChange(.create, newPath)
        rename([(newPath, file)], in: Self.parent(of: newPath))
        try changed(newPath, losesPower)
    }

    /// Removes an empty directory; that is durable at once.
    package func removeDirectory(_ path: String) throws(StorageError) {
        try syncDirectory(path)
        directories.remove(path)
    }

    /// Creates a directory and its parents; they are durable at once.
    package func makeDirectory(_ path: String) throws(StorageError) {
        if try exists(path) { return }
        let losesPower = try willChange(.makeDirectory, path)
        if !losesPower {
            var directory = path
            while directories.insert(directory).inserted { directory = Self.parent(of: directory) }
        }
        try changed(path, losesPower)
    }

    /// Makes the changes of names in a directory durable.
    package func syncDirectory(_ path: String) throws(StorageError) {
        let losesPower = try willChange(.syncDirectory, path)
        try changed(path, losesPower)
        for change in pendingNames where change.directory == path {
            Self.apply(change, to: &syncedNames)
        }
        pendingNames.removeAll { $0.directory == path }
        if pendingNames.isEmpty {
            // No crash can restore files without a name now.
            let linked = Set(names.values)
            files = files.filter { linked.contains($0.key) }
        }
    }

    /// Returns the number of bytes that can still be written.
    package func freeSpace(at path: String) throws(StorageError) -> Int64 {
        try checkPower(path)
        return room
    }

    private func rename(_ changes: [(path: String, file: Int?)], in directory: String) {
        let change = NameChange(directory: directory, names: changes)
        Self.apply(change, to: &names)
        pendingNames.append(change)
    }

    static func apply(_ change: NameChange, to names: inout [String: Int]) {
        for (path, file) in change.names { names[path] = file }
    }

    static func parent(of path: String) -> String {
        guard let cut = path.utf8.lastIndex(of: UInt8(ascii: "/")), cut != path.startIndex else {
            return "/"
        }
        return String(path[..<cut])
    }

    private static func missing(_ path: String) -> StorageError {
        StorageError(.notFound, "is not there", path: path)
    }
}
