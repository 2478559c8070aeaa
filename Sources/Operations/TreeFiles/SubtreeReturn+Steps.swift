internal import AviaryClient
internal import AviaryRecords

// The steps of a way back. Others may change the same znodes meanwhile: their changes stay.

extension SubtreeReturn {
    /// Performs a plan: first what is created and changed, parents before children, and then what is
    /// deleted, children before parents.
    ///
    /// If a quota or the tree is full, the steps that make room go first.
    ///
    /// `advanced` gets the number of changes so far.
    package func perform(_ plan: Plan, advanced: (Int) -> Void = { _ in }) async throws -> Result {
        var writes: [Int: [[Step]]] = [:]
        var deletions: [Int: [[Step]]] = [:]
        for step in plan.steps {
            if case .delete = step.edit {
                deletions[step.depth, default: []].append([step])
            } else if writes[step.depth]?.last?.last?.path == step.path {
                // The ACL and the data of one znode, in this order.
                let last = (writes[step.depth]?.count ?? 1) - 1
                writes[step.depth]?[last].append(step)
            } else {
                writes[step.depth, default: []].append([step])
            }
        }
        let writing = writes.keys.sorted().compactMap { writes[$0] }
        let deleting = deletions.keys.sorted(by: >).compactMap { deletions[$0] }
        do {
            return try await perform(levels: writing + deleting, advanced)
        } catch let error as ZooKeeperError where error.code == .quotaExceeded {
            let shrinking = writing.map { $0.filter { $0.contains(where: \.shrinks) } }
            let growing = writing.map { $0.filter { !$0.contains(where: \.shrinks) } }
            return try await perform(levels: deleting + shrinking + growing, advanced)
        }
    }

    /// Performs one level after the other; each has the steps of many znodes.
    private func perform(levels order: [[[Step]]], _ advanced: (Int) -> Void) async throws -> Result
    {
        var result = Result()
        for level in order {
            for start in stride(from: 0, to: level.count, by: ZnodeRequests.countAtOnce) {
                let end = min(start + ZnodeRequests.countAtOnce, level.count)
                let items = Array(level[start..<end])
                let done = try await ZnodeRequests.atOnce(items) { try await perform($0) }
                for (steps, isDone) in zip(items, done) {
                    if isDone {
                        result.changes += steps.count
                    } else {
                        result.conflicts.append(steps[0].path)
                    }
                }
                advanced(result.changes)
            }
        }
        return result
    }

    /// Performs the steps of one znode; returns false if others have changed it.
    ///
    /// After the loss of the connection a step may have been done or not. So it counts how the
    /// znode is.
    private func perform(_ steps: [Step]) async throws -> Bool {
        guard let first = steps.first else { return true }
        var attempts = 1
        while true {
            let found = try await requests.repeating { try await requests.find(first.path) }
            let left = steps.filter { !$0.isDone(found) }
            if left.isEmpty { return true }
            guard left.allSatisfy({ $0.isUntouched(found) }) else { return false }
            do throws(ZooKeeperError) {
                for step in left { try await perform(step, found) }
                return true
            } catch {
                switch error.code {
                case .badVersion, .noNode, .nodeExists, .notEmpty: return false
                case .connectionLoss where attempts < ZnodeRequests.attemptsMax: attempts += 1
                default: throw error
                }
            }
        }
    }

    private func perform(_ step: Step, _ found: ZnodeFound?) async throws(ZooKeeperError) {
        let client = requests.client
        switch step.edit {
        case .delete: try await client.delete(step.path, version: found?.stat.version ?? -1)
        case .write(.create(let data, let acl), let kind):
            try await client.create(step.path, data: data, acl: acl, mode: kind.mode)
        case .write(.setACL(let acl), _):
            try await client.setACL(step.path, acl: acl, version: found?.stat.aversion ?? -1)
        case .write(.setData(let data), _):
            try await client.setData(step.path, data: data, version: found?.stat.version ?? -1)
        }
    }
}

extension SubtreeReturn.Step {
    /// Whether the step leaves its znode with less data.
    fileprivate var shrinks: Bool {
        guard case .write(.setData(let data), _) = edit, let seen else { return false }
        return data?.count ?? 0 < Int(seen.dataLength)
    }

    /// Whether the znode is as the plan has found it, as far as this step concerns it.
    fileprivate func isUntouched(_ found: ZnodeFound?) -> Bool {
        guard let found, let seen else { return found == nil && self.seen == nil }
        if case .write(.setACL, _) = edit, found.stat.aversion != seen.aversion { return false }
        return found.stat.czxid == seen.czxid && found.stat.mzxid == seen.mzxid
    }

    /// Whether the znode is as this step makes it.
    fileprivate func isDone(_ found: ZnodeFound?) -> Bool {
        guard case .write(let edit, _) = edit else { return found == nil }
        guard let found else { return false }
        return switch edit {
        case .create(let data, let acl): found.data == data && acl.isEquivalent(to: found.acl)
        case .setACL(let acl): acl.isEquivalent(to: found.acl)
        case .setData(let data): found.data == data
        }
    }
}

extension OwnerKind {
    /// How to create such a znode again.
    fileprivate var mode: CreateMode {
        switch self {
        case .container: .container
        case .timeToLive(let milliseconds): .timeToLive(.milliseconds(milliseconds))
        case .persistent, .ephemeral: .persistent
        }
    }
}
