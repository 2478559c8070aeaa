internal import AviaryJute
package import AviaryRecords
import Messages

/// Writes a znode and all znodes below it as files.
package struct TreeExport: Sendable {
    /// What was exported.
    package struct Result: Equatable, Sendable {
        /// The number of znodes.
        package var znodes = 0
        /// The number of ephemeral znodes, which have no files.
        package var ephemerals = 0
    }

    /// A znode that has been written.
    private struct Parent: Sendable {
        var path: Path
        var place: String
        var acl: [ACL]
    }

    private let requests: ZnodeRequests
    private let path: Path

    /// The export of the znode at `path`.
    package init(_ path: Path, through requests: ZnodeRequests) {
        self.path = path
        self.requests = requests
    }

    /// Writes the files into `folder`, which must be new, empty or an earlier export.
    package func write(to folder: String) async throws -> Result {
        try await requests.repeating { try await requests.client.sync(path) }
        guard let top = try await requests.repeating({ try await requests.find(path) }) else {
            throw LauncherError("there is no znode \(path)")
        }
        let writer = try FolderWriter(folder)
        try write(top, path, nil, to: writer.top, writer)
        var result = Result(znodes: 1)
        var pending = PendingZnodes<Parent, ByteString>()
        pending.add(top.children, of: Parent(path: path, place: writer.top, acl: top.acl))
        while !pending.isEmpty {
            let items = pending.next(ZnodeRequests.countAtOnce)
            let paths = items.map { $0.parent.path.appending($0.child) }
            let found = try await ZnodeRequests.atOnce(paths) { path in
                try await requests.repeating { try await requests.find(path) }
            }
            var written: [(parent: Parent, children: [ByteString])] = []
            for (place, znode) in found.enumerated() {
                // Another client may have deleted it meanwhile.
                guard let znode else { continue }
                guard !znode.isEphemeral else {
                    result.ephemerals += 1
                    continue
                }
                let (parent, name) = items[place]
                let file = parent.place + "/" + ZnodeFileName.path(of: name)
                try write(znode, paths[place], parent.acl, to: file, writer)
                result.znodes += 1
                let next = Parent(path: paths[place], place: file, acl: znode.acl)
                written.append((next, znode.children))
            }
            for (parent, children) in written.reversed() { pending.add(children, of: parent) }
        }
        try writer.finish()
        return result
    }

    private func write(
        _ znode: ZnodeFound, _ path: Path, _ inherited: [ACL]?, to place: String,
        _ writer: FolderWriter
    ) throws {
        try znode.requireACL(of: path)
        let isInherited = inherited?.isEquivalent(to: znode.acl) ?? false
        try writer.write(znode.data, acl: isInherited ? nil : znode.acl, to: place)
    }
}
