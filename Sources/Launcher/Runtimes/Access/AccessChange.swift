import AviaryClient
import AviaryJute
import AviaryRecords
package import Configuration
package import Ensembles
import Formats
import Messages
import ServerProbes
import SystemCalls

/// Brings the policy, the ACLs and the quotas in the tree to the wanted applications.
///
/// The policy goes first, so the leader protects new znodes while the older ones are rewritten. It names
/// the subtrees that are not done, and every step can be repeated.
package final class AccessChange {
    /// What was changed, or would be.
    package struct Report: Sendable {
        package var isPolicyNew = false
        /// The number of znodes with another ACL in each application's subtree.
        package var counts: [String: Int] = [:]
        /// The changed znodes above these subtrees, and those of quotas.
        package var otherCount = 0
        /// Open subtrees that belong to no application.
        package var unowned: [String] = []
        /// What applications can no longer do, a sentence each.
        package var harms: [String] = []

        /// Znodes that keep our ACLs, although no application needs them.
        package var closed: [String] = []
        /// Those of them that only a client with a certificate can use.
        package var closedWithoutTLS: [String] = []
        /// Whether their former ACLs are unknown.
        package var lacksNotes = false
        /// The znodes that get their former ACLs back.
        package var undoneCount = 0

        package var total: Int { counts.values.reduce(otherCount + undoneCount, +) }
        package var hasChanges: Bool { isPolicyNew || total > 0 }
    }

    typealias Visit = (path: Path, acl: [ACL], isChanged: Bool, children: [Path], stat: Stat)

    /// Whether the ACLs that no application needs are undone.
    package var undoes = false
    /// The connected clients, to find what they lose.
    package var clients: [ClientCensus.Client] = []

    /// The znodes of each application that are checked for drift.
    private static let sampleCount = 10_000

    private static let countAtOnce = 256

    private let session: VerifiedSession
    private let clock = OwnThread("access")
    let isPlan: Bool
    private let seconds: Double
    private let isInterrupted: () -> Bool
    var report = Report()

    /// `seconds`: how long one step may wait for the servers.
    package init(
        _ access: EnsembleAccess, isPlan: Bool = false, seconds: Double,
        isInterrupted: @escaping () -> Bool = { false }
    ) {
        (session, self.isPlan, self.seconds, self.isInterrupted) = (
            VerifiedSession(access), isPlan, seconds, isInterrupted
        )
    }

    /// Adds revoked certificates; `wanted` returns the applications after the present ones, or nil to leave them.
    package func run(revoking revoked: Set<String>, to wanted: (Applications) -> Applications?)
        async throws -> Report
    {
        try await reporting { try await change(revoked, wanted) }
    }

    func reporting(_ work: () async throws -> Void) async throws -> Report {
        do { try await work() } catch {
            await session.close()
            throw error
        }
        await session.close()
        return report
    }

    private func change(_ revoked: Set<String>, _ choose: (Applications) -> Applications?)
        async throws
    {
        let old = try await update { $0.revoked.formUnion(revoked) }
        guard let wanted = choose(old.applications) else {
            if undoes { try await undo(for: old) }
            return
        }
        if wanted != old.applications { try await findLostRights(under: old.changed(to: wanted)) }
        let limited = wanted.all.filter { $0.quota != nil }
        let oldQuotas = old.applications.all.filter { $0.quota != nil }.flatMap(\.paths)
        // After the next step, nothing tells that these quotas were ours.
        for path in oldQuotas where !limited.contains(where: { $0.paths.contains(path) }) {
            report.otherCount += 2
            if !isPlan { try await step { try await $0.deleteSubtree(path.quotaFolder) } }
        }
        let policy = try await update { $0 = $0.changed(to: wanted) }
        if wanted != .off { try await protect(policy) }
        // A refused quota must not delay the protection, so quotas come later.
        for application in limited {
            for path in application.paths {
                try await requireNoInnerQuota(
                    application, in: path, besides: oldQuotas.map(\.quotaFolder))
                try await setQuota(of: application, at: path)
            }
        }
        if undoes {
            try await undo(for: policy)
        } else {
            try await findClosed(from: old, to: policy)
        }
    }

    private func protect(_ policy: AccessPolicy) async throws {
        try await closeAncestors(of: policy.applications)
        if report.isPolicyNew, policy.applications.all.contains(where: { !$0.reads.isEmpty }),
            try await hasACLsWithoutNotes()
        {
            report.harms.append(
                "readers cannot read a znode that release 0.2 has protected, until its ACL is set again"
            )
        }
        // One of several paths can be an ephemeral znode, which only the application may create.
        for rule in policy.confinements where rule.paths.count == 1 {
            try await create(rule.paths[0], acl: rule.confined(ACL.open))
        }
        report.otherCount += try await rewrite(["/zookeeper"], by: { $1.closedToWrites })
        for (application, rule) in zip(policy.applications.all, policy.confinements) {
            if !policy.pending.contains(application.name) {
                let drift = try await rewrite(
                    rule.paths, sampling: Self.sampleCount, by: { rule.confined($1) })
                guard drift > 0 else { continue }
                _ = try await update { $0.pending.append(application.name) }
            }
            try await awaitEarlierWrites()
            report.counts[application.name] = try await rewrite(
                rule.paths, by: { rule.confined($1) })
            _ = try await update {
                if $0.confinements.contains(rule) {
                    $0.pending.removeAll { $0 == application.name }
                }
            }
        }
    }

    /// Makes a write, which follows all that the leader has prepared under the old policy.
    func awaitEarlierWrites() async throws {
        guard !isPlan, try await acl(of: AccessPolicy.path) != nil else { return }
        _ = try await step { try await $0.setACL(AccessPolicy.path, acl: ACL.readOnly) }
    }

    /// Repeats a step while the servers are away, or while another writer comes first.
    func step<Value>(_ work: (ZooKeeperClient) async throws -> Value) async throws -> Value {
        let end = MonotonicClock.seconds() + seconds
        while !isInterrupted() {
            do {
                let client = try await session.connected(within: .seconds(1))
                try await client.waitUntilConnected(patience: .seconds(1))
                return try await work(client)
            } catch let error as ZooKeeperError {
                let isPassing = [.connectionLoss, .sessionExpired, .badVersion, .nodeExists]
                    .contains(error.code)
                guard isPassing, MonotonicClock.seconds() < end else {
                    throw LauncherError(
                        isPassing ? .unreachable : .failed,
                        "the change of access is not complete: \(error.description)")
                }
                await clock.sleep(milliseconds: 100)
            }
        }
        throw LauncherError(.interrupted, "interrupted while znodes got their ACLs")
    }

    /// Edits the stored policy, and returns the result.
    func update(_ edit: (inout AccessPolicy) -> Void) async throws -> AccessPolicy {
        try await step { client in
            let path = AccessPolicy.path
            try await client.sync(path)
            let stored = try await client.exists(path) == nil ? nil : await client.getData(path)
            let old = AccessPolicy(stored?.data) ?? AccessPolicy()
            var new = old
            edit(&new)
            guard new != old else { return new }
            report.isPolicyNew = true
            guard !isPlan else { return new }
            if let stored {
                _ = try await client.setACL(path, acl: ACL.readOnly)
                _ = try await client.setData(
                    path, data: new.json.text, version: stored.stat.version)
            } else {
                // See `hasACLsWithoutNotes`.
                if try await client.getACL("/zookeeper").acl == ACL.readOnly {
                    _ = try await client.setACL(
                        "/zookeeper", acl: ACL.readOnly.notes + ACL.readOnly)
                }
                _ = try await client.create(path, data: new.json.text, acl: ACL.readOnly)
            }
            return new
        }
    }

    func create(_ path: Path, acl: [ACL]) async throws {
        guard try await step({ try await $0.exists(path) }) == nil else { return }
        report.otherCount += 1
        if !isPlan { try await step { try await $0.ensureExists(path, acl: acl) } }
    }

    func children(of path: Path) async throws -> [Path] {
        try await step {
            try await $0.exists(path) == nil
                ? [] : await $0.getChildren(path).children.map(path.appending)
        }
    }

    // MARK: ACLs

    /// Returns nil if there is no such znode.
    func acl(of path: Path) async throws -> [ACL]? {
        var found: [ACL]?
        _ = try await rewrite([path], descending: false, by: { $1 }, visited: { found = $0.acl })
        return found
    }

    private func closeAncestors(of applications: Applications) async throws {
        let ancestors = applications.ancestors
        for path in ancestors { try await create(path, acl: ACL.open.closedToWrites) }
        report.otherCount += try await rewrite(
            ancestors, descending: false, by: { $1.closedToWrites })
        guard report.isPolicyNew else { return }
        let known = Set(ancestors + applications.all.flatMap(\.paths) + ["/zookeeper"])
        for ancestor in ancestors {
            for path in try await children(of: ancestor).sorted().prefix(1000)
            where !known.contains(path) {
                guard let found = try await step({ try? await $0.getACL(path) }) else { continue }
                if found.stat.ephemeralOwner != 0 {
                    report.harms.append(
                        "\(path) is ephemeral, and no application can create it again")
                } else if found.acl.contains(where: { $0.identity == .anyone }) {
                    report.unowned.append(path.description)
                }
            }
        }
    }

    /// Gives znodes the ACLs of a rule, and returns how many had others.
    ///
    /// With `sampling`, it only reads about so many of them.
    func rewrite(
        _ tops: [Path], descending: Bool = true, sampling: Int = .max, skipping: Set<Path> = [],
        by rule: @escaping @Sendable (Path, [ACL]) -> [ACL], visited: (Visit) -> Void = { _ in }
    ) async throws -> Int {
        let writes = !isPlan && sampling == .max
        let visit: @Sendable (Path, ZooKeeperClient) async throws -> Visit? = { path, client in
            do throws(ZooKeeperError) {
                let found = try await client.getACL(path)
                let wanted = rule(path, found.acl)
                if wanted != found.acl, writes {
                    _ = try await client.setACL(path, acl: wanted, version: found.stat.aversion)
                }
                let names =
                    descending && (1...sampling).contains(Int(found.stat.numChildren))
                    ? try await client.getChildren(path).children : []
                return (
                    path, wanted, wanted != found.acl, names.sorted().map(path.appending),
                    found.stat
                )
            } catch {
                guard error.code == .noNode else { throw error }
                return nil
            }
        }
        var left = tops
        var count = 0
        var readCount = 0
        while !left.isEmpty, readCount < sampling {
            let some = Array(left.suffix(AccessChange.countAtOnce))
            left.removeLast(some.count)
            readCount += some.count
            let visits = try await step { client in
                try await withThrowingTaskGroup(of: Visit?.self) { group in
                    for path in some { group.addTask { try await visit(path, client) } }
                    var all: [Visit] = []
                    for try await case let each? in group { all.append(each) }
                    // The doctor and `apply` must take the same sample.
                    return all.sorted { $0.path < $1.path }
                }
            }
            visits.forEach(visited)
            count += visits.count(where: \.isChanged)
            left += visits.flatMap(\.children).filter { !skipping.contains($0) }
        }
        return count
    }
}
