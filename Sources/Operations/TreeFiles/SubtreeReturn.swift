package import AviaryRecords
package import DataHistory
import Messages

/// Brings a znode of a running ensemble, and all below it, back to an earlier state.
///
/// The plan is what the user sees before anything changes. A step is performed only if its znode is
/// still as the plan has found it.
package struct SubtreeReturn: Sendable {
    /// What must change.
    package struct Plan: Sendable {
        var steps: [Step] = []
        /// The znodes of sessions, which stay, and those that cannot be deleted because of them.
        package var left: [Path] = []
        /// The counters that are too low after the steps.
        package var counters: [SequenceCounter] = []

        /// The changes, in the order of the paths.
        package var changes: [TreeChange] {
            steps.map { TreeChange(kind: $0.edit.kind, path: $0.path) }.sorted {
                ($0.path, $0.kind.rawValue) < ($1.path, $1.kind.rawValue)
            }
        }
    }

    /// What has been done.
    package struct Result: Equatable, Sendable {
        /// The number of changes.
        package var changes = 0
        /// The znodes that others have changed since the plan, and that stay as they are.
        package var conflicts: [Path] = []
    }

    /// A change of one znode.
    struct Step: Sendable {
        enum Edit: Sendable {
            case write(ZnodeEdit, OwnerKind)
            case delete

            var kind: TreeChange.Kind {
                if case .write(let edit, _) = self { edit.kind } else { .delete }
            }
        }

        var path: Path
        var edit: Edit
        /// The znode that the plan has found; nil if there was none.
        var seen: Stat?
        /// The number of names in the path, because parents come before their children.
        var depth: Int
    }

    private let top: Path
    private let past: [Path: PastZnode]
    let requests: ZnodeRequests

    /// Creates the way back of the znode at `top` to `past`, which has all znodes below it.
    package init(_ top: Path, to past: [Path: PastZnode], through requests: ZnodeRequests) {
        self.top = top
        self.past = past
        self.requests = requests
    }

    /// Returns the state to go back to; nil if the znode must not exist.
    ///
    /// The session of an ephemeral znode is gone.
    private func wanted(_ path: Path) -> PastZnode? {
        guard let znode = past[path] else { return nil }
        if case .ephemeral = znode.kind { return nil }
        return znode
    }

    /// Compares all znodes, and changes nothing.
    ///
    /// `advanced` gets the number of znodes that are compared so far.
    package func plan(advanced: (Int) -> Void = { _ in }) async throws -> Plan {
        try await requests.repeating { try await requests.client.sync(.root) }
        try await requireParent()
        var plan = Plan()
        // The znodes to delete, a parent before its children.
        var extra: [(path: Path, stat: Stat)] = []
        var level = [top]
        var depth = 0
        var count = 0
        while !level.isEmpty {
            var next: [Path] = []
            for start in stride(from: 0, to: level.count, by: ZnodeRequests.countAtOnce) {
                let end = min(start + ZnodeRequests.countAtOnce, level.count)
                let paths = Array(level[start..<end])
                let found = try await ZnodeRequests.atOnce(paths) { path in
                    try await requests.repeating { try await requests.find(path) }
                }
                count += paths.count
                advanced(count)
                for (path, znode) in zip(paths, found) {
                    guard znode?.isEphemeral != true else {
                        plan.left.append(path)
                        continue
                    }
                    if let wanted = wanted(path) {
                        plan.steps += try steps(from: znode, to: wanted, path, depth)
                        if let low = counter(of: path, znode, wanted) { plan.counters.append(low) }
                    } else if let znode {
                        extra.append((path, znode.stat))
                    }
                    next += children(of: path, znode)
                }
            }
            level = next
            depth += 1
        }
        remove(extra, &plan)
        if wanted(top) != nil, let counter = SequenceCounter.above(top),
            let stat = try await requests.repeating({
                try await requests.client.exists(counter.path)
            }), stat.nextSequenceNumber < counter.wanted
        {
            plan.counters.append(counter)
        }
        return plan
    }

    /// Returns the former counter of a znode, unless the creation of its children reaches it.
    private func counter(of path: Path, _ found: ZnodeFound?, _ then: PastZnode) -> SequenceCounter?
    {
        let children = then.children.filter {
            let child = path.appending($0)
            return wanted(child) != nil && !requests.isSystem(child)
        }
        // The servers delete an empty container, and its counter with it.
        if case .container = then.kind, children.isEmpty { return nil }
        let numbered = SequenceCounter.next(after: children)
        let created = Set(children).subtracting(found?.children ?? []).count
        let reached = (found?.stat.nextSequenceNumber ?? 0) + Int64(created)
        guard reached < then.nextSequenceNumber else { return nil }
        return SequenceCounter(
            path: path, wanted: Int64(then.nextSequenceNumber), hasNumberedChildren: numbered != nil
        )
    }

    private func requireParent() async throws {
        guard past[top] != nil, let parent = top.parent, parent != .root else { return }
        let stat = try await requests.repeating { try await requests.client.exists(parent) }
        guard stat == nil else { return }
        throw LauncherError(
            "there is no znode \(parent) any more. Restore that one: --path \(parent)")
    }

    /// Returns the children that the znode has now or had then.
    private func children(of path: Path, _ found: ZnodeFound?) -> [Path] {
        let then = wanted(path)?.children ?? []
        return Set(then).union(found?.children ?? []).sorted().map(path.appending).filter {
            !requests.isSystem($0)
        }
    }

    private func steps(
        from found: ZnodeFound?, to wanted: PastZnode, _ path: Path, _ depth: Int
    ) throws -> [Step] {
        try found?.requireACL(of: path)
        let edits = ZnodeEdit.edits(
            from: found, to: ZnodeOnDisk(data: wanted.data), acl: wanted.acl)
        return edits.map { edit in
            Step(path: path, edit: .write(edit, wanted.kind), seen: found?.stat, depth: depth)
        }
    }

    /// Adds the deletions; a znode above one that stays must stay, too.
    private func remove(_ extra: [(path: Path, stat: Stat)], _ plan: inout Plan) {
        var kept = Set<Path>()
        for path in plan.left {
            var above = path.parent
            while let path = above, kept.insert(path).inserted { above = path.parent }
        }
        for (path, stat) in extra {
            guard !kept.contains(path) else {
                plan.left.append(path)
                continue
            }
            let depth = path.bytes.count { $0 == UInt8(ascii: "/") }
            plan.steps.append(Step(path: path, edit: .delete, seen: stat, depth: depth))
        }
    }
}
