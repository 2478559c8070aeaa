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

        package var total: Int { counts.values.reduce(otherCount, +) }
        package var hasChanges: Bool { isPolicyNew || total > 0 }
    }

    private typealias Visit = (isChanged: Bool, children: [Path], stat: Stat?)

    private static let countAtOnce = 256

    private let session: VerifiedSession
    private let clock = OwnThread("access")
    private let isPlan: Bool
    private let seconds: Double
    private let isInterrupted: () -> Bool
    private var report = Report()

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
        do { try await change(revoked, wanted) } catch {
            await session.close()
            throw error
        }
        await session.close()
        return report
    }

    private func change(_ revoked: Set<String>, _ choose: (Applications) -> Applications?)
        async throws
    {
        let old = try await update { $0.revoked.formUnion(revoked) }.applications
        guard let wanted = choose(old) else { return }
        // After the next step, nothing tells that these quotas were ours.
        for former in old.all
        where former.quota != nil
            && !wanted.all.contains(where: { $0.path == former.path && $0.quota != nil })
        {
            report.otherCount += 2
            if !isPlan { try await step { try await $0.deleteSubtree(former.quotaFolder) } }
        }
        let pending = try await update { $0 = $0.changed(to: wanted) }.pending
        guard wanted != .off else { return }
        try await closeAncestors(of: wanted.all)
        for application in wanted.all {
            try await create(application.path, acl: application.confined(ACL.open))

        }
        report.otherCount += try await rewrite(["/zookeeper"], by: AccessChange.readOnly)
        for application in wanted.all where pending.contains(application.name) {
            // This write follows all that the leader has prepared under the old policy.
            if !isPlan {
                _ = try await step { try await $0.setACL(AccessPolicy.path, acl: ACL.readOnly) }
            }
            report.counts[application.name] = try await rewrite(
                [application.path], by: application.confined)
            _ = try await update {
                if $0.applications[application.name] == application {
                    $0.pending.removeAll { $0 == application.name }
                }
            }
        }
        // A refused quota must not delay the protection, so quotas come last.
        let former = old.all.filter { $0.quota != nil }.map(\.quotaFolder)
        for application in wanted.all where application.quota != nil {
            try await requireNoInnerQuota(application, besides: former)
            try await setQuota(of: application)
        }
    }

    /// Repeats a step while the servers are away, or while another writer comes first.
    private func step<Value>(_ work: (ZooKeeperClient) async throws -> Value) async throws -> Value
    {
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
    private func update(_ edit: (inout AccessPolicy) -> Void) async throws -> AccessPolicy {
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
                _ = try await client.create(path, data: new.json.text, acl: ACL.readOnly)
            }
            return new
        }
    }

    private func create(_ path: Path, acl: [ACL]) async throws {
        guard try await step({ try await $0.exists(path) }) == nil else { return }
        report.otherCount += 1
        if !isPlan { try await step { try await $0.ensureExists(path, acl: acl) } }
    }

    private func children(of path: Path) async throws -> [Path] {
        try await step {
            try await $0.exists(path) == nil
                ? [] : await $0.getChildren(path).children.map(path.appending)
        }
    }

    // MARK: ACLs

    private static func readOnly(_ acl: [ACL]) -> [ACL] {
        acl.map { ACL(permissions: $0.permissions.intersection(.read), identity: $0.identity) }
    }

    private func closeAncestors(of all: [Application]) async throws {
        let ancestors = Set(
            [.root] + all.flatMap { sequence(first: $0.path, next: \.parent).dropFirst() }
        ).sorted()
        for path in ancestors { try await create(path, acl: ACL.readOnly) }
        report.otherCount += try await rewrite(
            ancestors, descending: false, by: AccessChange.readOnly)
        guard report.isPolicyNew else { return }
        let known = Set(ancestors + all.map(\.path) + ["/zookeeper"])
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
    private func rewrite(
        _ tops: [Path], descending: Bool = true, by rule: @escaping @Sendable ([ACL]) -> [ACL],
        visited: (Stat) -> Void = { _ in }
    ) async throws -> Int {
        var (left, count) = (tops, 0)
        let visit: @Sendable (Path, ZooKeeperClient) async throws -> Visit =
            { [isPlan] path, client in
                do throws(ZooKeeperError) {
                    let found = try await client.getACL(path), wanted = rule(found.acl)
                    if wanted != found.acl, !isPlan {
                        _ = try await client.setACL(
                            path, acl: wanted, version: found.stat.aversion)
                    }
                    let names =
                        descending && found.stat.numChildren > 0
                        ? try await client.getChildren(path).children : []
                    return (wanted != found.acl, names.map(path.appending), found.stat)
                } catch {
                    guard error.code == .noNode else { throw error }
                    return (false, [], nil)
                }
            }
        while !left.isEmpty {
            let some = Array(left.suffix(AccessChange.countAtOnce))
            left.removeLast(some.count)
            let visits = try await step { client in
                try await withThrowingTaskGroup(of: Visit.self) {
                    group in
                    for path in some { group.addTask { try await visit(path, client) } }
                    var all: [Visit] = []
                    for try await each in group { all.append(each) }
                    return all
                }
            }
            visits.compactMap(\.stat).forEach(visited)
            count += visits.count(where: \.isChanged)
            left += visits.flatMap(\.children)
        }
        return count
    }

    // MARK: Quotas

    /// A znode counts only for the nearest quota above it.
    private func requireNoInnerQuota(_ application: Application, besides leaving: [Path])
        async throws
    {
        var left = [application.quotaFolder]
        while let folder = left.popLast() {
            let below = try await children(of: folder)
            left += below
            guard folder != application.quotaFolder, !leaving.contains(folder),
                below.contains(folder.appending("zookeeper_limits"))
            else { continue }
            let path = ShellWord.quoted(
                String(folder.description.dropFirst("/zookeeper/quota".count)))
            throw LauncherError(
                "\(path) has a quota within that of \(application.name). Remove it: \(run: .cli, "delquota", path)"
            )
        }
    }

    private func setQuota(of application: Application) async throws {
        guard let quota = application.quota else { return }
        let limits = application.quotaFolder.appending("zookeeper_limits")
        let text =
            "count=-1,bytes=-1=;byteHardLimit=\(quota.bytes ?? -1);countHardLimit=\(quota.znodes ?? -1)"
        try await create(application.quotaFolder, acl: ACL.readOnly)
        let countBefore = report.otherCount
        try await step { client in
            let stored = try await client.exists(limits) == nil ? nil : await client.getData(limits)
            guard stored?.data != Array(text.utf8) else { return }
            report.otherCount += 1
            guard !isPlan else { return }
            if stored == nil {
                _ = try await client.create(limits, data: text, acl: ACL.readOnly)
            } else {
                _ = try await client.setData(limits, data: text)
            }
        }
        // The servers count the subtree when this znode appears.
        try await create(application.quotaFolder.appending("zookeeper_stats"), acl: ACL.readOnly)
        guard report.otherCount > countBefore else { return }
        let used = try await usage(of: application)
        for (unit, used, limit) in [
            ("znodes", used.znodes, quota.znodes), ("bytes", used.bytes, quota.bytes),
        ] {
            guard let limit, used >= limit else { continue }
            report.harms.append(
                "\(application.name) has \(used) \(unit) and a quota of \(limit), so it cannot grow"
            )
        }
    }

    /// Returns the servers' count of a subtree; before its first quota, this counts by itself.
    private func usage(of application: Application) async throws -> (znodes: Int, bytes: Int) {
        let stats = application.quotaFolder.appending("zookeeper_stats")
        let data = try await step {
            try await $0.exists(stats) == nil ? nil : await $0.getData(stats).data
        }
        let numbers = String(decoding: data ?? [], as: UTF8.self).split { !$0.isNumber }.compactMap
        { Int($0) }
        if numbers.count >= 2 { return (numbers[0], numbers[1]) }
        var used = (znodes: 0, bytes: 0)
        _ = try await rewrite(
            [application.path], by: { $0 },
            visited: {
                used.znodes += 1
                used.bytes += Int($0.dataLength)
            })
        return used
    }
}

extension Application {
    fileprivate var quotaFolder: Path { "/zookeeper/quota\(path)" }
}
