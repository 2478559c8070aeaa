internal import AviaryClient
internal import AviaryJute
package import AviaryRecords
import Messages

/// Compares a folder with a znode and all znodes below it, and makes them equal.
///
/// Each znode is compared right before it is changed. So an import that was interrupted can be
/// repeated: it does the rest.
package struct TreeImport: Sendable {
    /// What an import may do.
    package enum Mode: Sendable {
        /// It changes nothing.
        case compare
        /// It creates and changes znodes.
        case write
        /// It also deletes znodes that the folder does not have.
        case mirror
    }

    /// What an import has found.
    package struct Result: Equatable, Sendable {
        /// The number of changes, of which `compare` makes none.
        package var changes = 0
        /// The number of znodes that only the ensemble has, and that stay.
        package var extras = 0
        /// The counters that parents of sequential znodes need; the caller raises them.
        package var counters: [SequenceCounter] = []

        /// The result before anything was compared.
        package init() {}
    }

    /// A znode whose children come next.
    private struct Parent: Sendable {
        var path: Path
        /// The ACL that the folder demands; nil if it demands none.
        var acl: [ACL]?
        /// The names of the children in the ensemble.
        var known: Set<ByteString>
    }

    /// The result for one znode.
    private struct Visit: Sendable {
        var changes: [TreeChange]
        var parent: Parent
        var children: [ZnodeFile]
    }

    private let folder: TreeFolder
    private let path: Path
    private let requests: ZnodeRequests
    private let mode: Mode

    /// The import of a folder to the znode at `path`.
    package init(
        _ folder: TreeFolder, to path: Path, through requests: ZnodeRequests, _ mode: Mode
    ) {
        self.folder = folder
        self.path = path
        self.requests = requests
        self.mode = mode
    }

    /// Compares all znodes, and calls `report` for each change.
    package func run(_ report: (TreeChange) -> Void) async throws -> Result {
        try await requests.repeating { try await requests.client.sync(.root) }
        var result = Result()
        func note(_ change: TreeChange) {
            result.changes += 1
            report(change)
        }
        let isRooted = try await makeParents(note)
        var pending = PendingZnodes<Parent, ZnodeFile>()
        pending.add([folder.top], of: Parent(path: path, known: isRooted ? [""] : []))
        while !pending.isEmpty {
            let visits = try await ZnodeRequests.atOnce(pending.next(ZnodeRequests.countAtOnce)) {
                try await visit($0.child, below: $0.parent)
            }
            for visit in visits {
                visit.changes.forEach(note)
                if let next = SequenceCounter.next(after: visit.children.lazy.map(\.name)) {
                    result.counters.append(
                        SequenceCounter(
                            path: visit.parent.path, wanted: next, hasNumberedChildren: true))
                }
                for name in visit.parent.known.subtracting(visit.children.map(\.name)).sorted() {
                    let path = visit.parent.path.appending(name)
                    guard let levels = try await removable(path) else { continue }
                    if mode == .mirror { try await remove(levels) }
                    if mode == .write {
                        result.extras += 1
                    } else {
                        note(TreeChange(kind: .delete, path: path))
                    }
                }
            }
            for visit in visits.reversed() { pending.add(visit.children, of: visit.parent) }
        }
        if let counter = SequenceCounter.above(path) { result.counters.append(counter) }
        return result
    }

    /// Creates the missing znodes above the top one; returns whether there were none.
    private func makeParents(_ note: (TreeChange) -> Void) async throws -> Bool {
        var missing: [Path] = []
        var next = path.parent
        while let path = next, path != .root {
            let stat = try await requests.repeating { try await requests.client.exists(path) }
            if stat != nil { break }
            missing.append(path)
            next = path.parent
        }
        for path in missing.reversed() {
            note(try await settle(path, ZnodeOnDisk(data: []), acl: nil, isNew: true).changes[0])
        }
        return missing.isEmpty
    }

    private func visit(_ file: ZnodeFile, below parent: Parent) async throws -> Visit {
        let path = file.name.isEmpty ? parent.path : parent.path.appending(file.name)
        let wanted = try folder.read(file)
        let acl = wanted.acl ?? parent.acl
        let isNew = !parent.known.contains(file.name)
        let (found, changes) = try await settle(path, wanted, acl: acl, isNew: isNew)
        let next = Parent(path: path, acl: acl, known: Set(found?.children ?? []))
        return Visit(changes: changes, parent: next, children: wanted.children)
    }

    /// Makes one znode equal to its file; returns what was found, and the changes.
    ///
    /// After the loss of the connection it compares again, because it cannot know what was done.
    private func settle(
        _ path: Path, _ wanted: ZnodeOnDisk, acl: [ACL]?, isNew: Bool
    ) async throws -> (found: ZnodeFound?, changes: [TreeChange]) {
        var changes: [TreeChange] = []
        var isNew = isNew
        var attempts = 1
        while true {
            let isAbsent = isNew
            let found = try await requests.repeating {
                isAbsent ? nil : try await requests.find(path)
            }
            guard found?.isEphemeral != true else {
                throw LauncherError(
                    "\(path) belongs to the session of another program and ends with it, so it "
                        + "cannot be imported. Delete its file")
            }
            let edits = ZnodeEdit.edits(from: found, to: wanted, acl: acl)
            if changes.isEmpty { changes = edits.map { TreeChange(kind: $0.kind, path: path) } }
            guard mode != .compare else { return (found, changes) }
            guard let failure = await failure(of: edits, at: path) else { return (found, changes) }
            let isRepeatable =
                failure.code == .connectionLoss || isNew && failure.code == .nodeExists
            guard isRepeatable, attempts < ZnodeRequests.attemptsMax else { throw failure }
            isNew = false
            attempts += 1
        }
    }

    /// Performs writes up to the first that fails, and returns its error.
    private func failure(of edits: [ZnodeEdit], at path: Path) async -> ZooKeeperError? {
        do throws(ZooKeeperError) {
            for edit in edits { try await perform(edit, at: path) }
            return nil
        } catch { return error }
    }

    private func perform(_ edit: ZnodeEdit, at path: Path) async throws(ZooKeeperError) {
        switch edit {
        case .create(let data, let acl):
            try await requests.client.create(path, data: data, acl: acl)
        case .setACL(let acl): try await requests.client.setACL(path, acl: acl)
        case .setData(let data): try await requests.client.setData(path, data: data)
        }
    }

    /// Returns a znode and all below it, by depth; nil if a session uses any of them.
    private func removable(_ path: Path) async throws -> [[Path]]? {
        var levels = [[path]]
        while let level = levels.last, !level.isEmpty {
            var next: [Path] = []
            for start in stride(from: 0, to: level.count, by: ZnodeRequests.countAtOnce) {
                let paths = Array(
                    level[start..<min(start + ZnodeRequests.countAtOnce, level.count)])
                let found = try await ZnodeRequests.atOnce(paths) { path in
                    try await requests.repeating { try await requests.find(path) }
                }
                for (path, znode) in zip(paths, found) {
                    guard let znode else { continue }
                    if znode.isEphemeral { return nil }
                    next += znode.children.map(path.appending)
                }
            }
            levels.append(next)
        }
        return levels
    }

    /// Deletes znodes, the deepest first.
    private func remove(_ levels: [[Path]]) async throws {
        for level in levels.reversed() {
            for start in stride(from: 0, to: level.count, by: ZnodeRequests.countAtOnce) {
                let end = min(start + ZnodeRequests.countAtOnce, level.count)
                _ = try await ZnodeRequests.atOnce(Array(level[start..<end])) { path in
                    try await requests.repeating {
                        do {
                            try await requests.client.delete(path)
                        } catch let error as ZooKeeperError where error.code == .noNode {
                            // The connection was lost after the server had deleted it.
                        }
                    }
                }
            }
        }
    }
}
