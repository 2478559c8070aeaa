internal import AviaryRecords
import Messages
internal import ServerHosts
internal import Storage
import SystemCalls

/// Writes znodes as files, and replaces the files of an earlier export when all are complete.
struct FolderWriter {
    private let folder: String
    private let fileSystem = POSIXFileSystem()

    /// The directory that stands for the top znode until all files are complete.
    var top: String { folder + "/" + SpecialFile.unfinished }

    /// Prepares a folder, which must be new, empty or an earlier export.
    init(_ folder: String) throws {
        self.folder = folder
        try fileSystem.makeDirectory(folder)
        let names = try fileSystem.list(folder).filter { !$0.hasPrefix(".") }
        guard
            names.isEmpty
                || !Set(names).isDisjoint(with: [SpecialFile.acl, SpecialFile.unfinished])
        else {
            throw LauncherError(
                .misused,
                "\(folder) has files that are no export, and an export replaces all files. Choose a "
                    + "new folder")
        }
        // The names of files are those of znodes.
        try fileSystem.makePrivateDirectory(folder)
        if names.contains(SpecialFile.unfinished) { try FileTree.remove(top, in: fileSystem) }
    }

    /// Writes a znode.
    ///
    /// `acl` is nil if the znode has the ACL of its parent.
    func write(_ data: [UInt8]?, acl: [ACL]?, to place: String) throws {
        guard acl != nil || data == nil else {
            return try create(place) { NewFile.write(data ?? [], to: place) }
        }
        try create(place) { NewFile.makeDirectory(place) }
        var files: [(name: String, bytes: [UInt8])] = []
        if let acl { files.append((SpecialFile.acl, Array(ACLFile.text(of: acl).utf8))) }
        if data != [] {
            files.append((data == nil ? SpecialFile.null : SpecialFile.data, data ?? []))
        }
        for file in files {
            let path = place + "/" + file.name
            try create(path) { NewFile.write(file.bytes, to: path) }
        }
    }

    /// Creates a file or directory; if its parent is still a file, the parent becomes a directory.
    private func create(_ place: String, _ make: () -> SystemError?) throws {
        var failure = make()
        if failure?.isMissingPath == true {
            try makeDirectory(NewFile.parent(of: place))
            failure = make()
        }
        guard let failure else { return }
        switch failure {
        case .exists:
            throw LauncherError(
                "\(place) exists already: the file system of \(folder) does not distinguish the names "
                    + "of two znodes, such as a and A. Choose a folder on another one")
        case .nameTooLong:
            throw LauncherError("\(place) is too long for a path of this system")
        default: throw StorageError(place, "cannot be created", failure)
        }
    }

    /// Makes the directory of a znode that has been written as a file, or the first part of a long
    /// name.
    private func makeDirectory(_ place: String) throws {
        guard case .file(let size) = try FileKind.of(place) else {
            return try create(place) { NewFile.makeDirectory(place) }
        }
        let aside = folder + "/" + SpecialFile.unfinished + "-data"
        try fileSystem.rename(place, to: aside)
        try create(place) { NewFile.makeDirectory(place) }
        if size == 0 {
            try fileSystem.remove(aside)
        } else {
            try fileSystem.rename(aside, to: place + "/" + SpecialFile.data)
        }
    }

    /// Replaces the earlier files by the new ones.
    ///
    /// After an interruption the folder still has the directory of the new files, so an import
    /// refuses it.
    func finish() throws {
        for name in try fileSystem.list(folder)
        where !name.hasPrefix(".") && name != SpecialFile.unfinished {
            try FileTree.remove(folder + "/" + name, in: fileSystem)
        }
        for name in try fileSystem.list(top) {
            try fileSystem.rename(top + "/" + name, to: folder + "/" + name)
        }
        try FileTree.remove(top, in: fileSystem)
        // Git would replace line ends in the data if its user has chosen that for text.
        let attributes = folder + "/.gitattributes"
        if try !fileSystem.exists(attributes) {
            _ = NewFile.write(Array("* -text\n".utf8), to: attributes)
        }
    }
}
