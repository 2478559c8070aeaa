// A folder whose files are znodes.
//
// A znode without children is a file with its data. A znode with children is a directory. Files whose
// names begin with `@` are about the znode of their directory:
//
//     @data   its data, if it has any
//     @null   exists if its data is null, which differs from empty data
//     @acl    its access control list; without this file, the znode has that of its parent
//
// Files whose names begin with a dot belong to other programs, such as git.

package import AviaryJute
package import AviaryRecords
import Messages
internal import Storage

/// The names of the files that are about the znode of their directory.
enum SpecialFile {
    static let data = "@data"
    static let null = "@null"
    static let acl = "@acl"
    /// The directory of an export that is not complete.
    static let unfinished = "@new"
}

/// A file or directory that stands for a znode.
package struct ZnodeFile: Equatable, Sendable {
    /// The name of the znode; empty for the folder itself.
    package var name: ByteString
    /// The path of the file.
    package var place: String
    /// Whether it is a directory.
    package var isDirectory: Bool
}

/// What a folder says about one znode.
package struct ZnodeOnDisk: Equatable, Sendable {
    /// The data; nil for null.
    package var data: [UInt8]?
    /// The ACL; nil if the znode has that of its parent.
    package var acl: [ACL]?
    /// The children, by name.
    package var children: [ZnodeFile] = []
}

/// Reads znodes from the files of a folder.
package struct TreeFolder: Sendable {
    private static let aclBytesMax = 1 << 20

    /// The path of the folder.
    package let path: String
    /// The most bytes of data that the servers accept in a znode.
    let dataBytesMax: Int

    private let fileSystem = POSIXFileSystem()

    /// The folder at `path`.
    package init(_ path: String, dataBytesMax: Int) {
        self.path = path
        self.dataBytesMax = dataBytesMax
    }

    /// The folder as a file.
    var top: ZnodeFile { ZnodeFile(name: "", place: path, isDirectory: true) }

    /// Checks all files before anything uses them, and returns the number of znodes.
    package func check() throws -> Int {
        guard try FileKind.of(path) == .directory else {
            throw LauncherError(.wrong, "\(path) is not a folder")
        }
        var count = 0
        var left = [top]
        while let file = left.popLast() {
            left += try read(file, withData: false).children
            count += 1
        }
        return count
    }

    /// Reads a znode.
    ///
    /// Without `withData`, the size of the data is checked, and the result has none.
    func read(_ file: ZnodeFile, withData: Bool = true) throws -> ZnodeOnDisk {
        guard file.isDirectory else {
            return ZnodeOnDisk(data: try data(of: file.place, withData))
        }
        let names = try fileSystem.list(file.place)
        var znode = ZnodeOnDisk(data: names.contains(SpecialFile.null) ? nil : [])
        if znode.data == nil, names.contains(SpecialFile.data) {
            throw LauncherError(
                .wrong, "\(file.place) has both @data and @null, which means no data: delete one")
        }
        for name in names where !name.hasPrefix(".") {
            let place = file.place + "/" + name
            switch name {
            case SpecialFile.null: continue
            case SpecialFile.data: znode.data = try data(of: place, withData)
            case SpecialFile.acl: znode.acl = try acl(of: place)
            case SpecialFile.unfinished:
                throw LauncherError(
                    .wrong,
                    "the last export into \(file.place) is not complete: repeat it")
            case _ where name.hasPrefix("@"):
                throw LauncherError(
                    .wrong,
                    "\(place) is not a znode. The file of a znode \(name) has the name "
                        + "%40\(name.dropFirst())")
            default: znode.children += try children(at: name, in: file.place)
            }
        }
        znode.children.sort { $0.name < $1.name }
        return znode
    }

    /// Returns the child at `path` below `folder`, or all children whose long names begin there.
    private func children(at path: String, in folder: String) throws -> [ZnodeFile] {
        let place = folder + "/" + path
        guard let kind = try FileKind.of(place), kind != .other else {
            throw LauncherError(.wrong, "\(place) is neither a file nor a directory")
        }
        if path.hasSuffix("%"), kind == .directory {
            return try fileSystem.list(place).filter { !$0.hasPrefix(".") }.flatMap {
                try children(at: path + "/" + $0, in: folder)
            }
        }
        guard let name = ZnodeFileName.name(of: path) else {
            throw LauncherError(
                .wrong,
                "\(place) is not the name of a znode: write %25 for a %, and letters as themselves")
        }
        guard Path.root.appending(name).isValid else {
            throw LauncherError(
                .wrong, "\(place): the name of a znode cannot have control characters")
        }
        return [ZnodeFile(name: name, place: place, isDirectory: kind == .directory)]
    }

    private func data(of place: String, _ isWanted: Bool) throws -> [UInt8] {
        guard case .file(let size) = try FileKind.of(place) else {
            throw LauncherError(.wrong, "\(place) is not a file")
        }
        guard size <= dataBytesMax else {
            throw LauncherError(
                .wrong,
                "\(place) has \(size) bytes, and a znode has at most \(dataBytesMax). If the servers "
                    + "have a higher jute.maxbuffer, add --max-bytes")
        }
        return isWanted ? try fileSystem.open(place, .read).read(at: 0, count: size) : []
    }

    private func acl(of place: String) throws -> [ACL] {
        let bytes = try fileSystem.open(place, .read).read(at: 0, count: TreeFolder.aclBytesMax + 1)
        guard bytes.count <= TreeFolder.aclBytesMax else {
            throw LauncherError(.wrong, "\(place) is larger than 1 MiB, the limit for an ACL")
        }
        do throws(ACLFile.Mistake) {
            return try ACLFile.parse(bytes)
        } catch {
            throw LauncherError(.wrong, "\(place) \(error.text)")
        }
    }
}
