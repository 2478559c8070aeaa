import AviaryClient
import AviaryJute
import AviaryRecords
import Configuration
import Formats
import Messages

extension AccessChange {
    /// A znode counts only for the nearest quota above it.
    func requireNoInnerQuota(_ application: Application, in top: Path, besides leaving: [Path])
        async throws
    {
        var left = [top.quotaFolder]
        while let folder = left.popLast() {
            let below = try await children(of: folder)
            left += below
            guard folder != top.quotaFolder, !leaving.contains(folder),
                below.contains(folder.appending("zookeeper_limits"))
            else { continue }
            let path = ShellWord.quoted(
                String(folder.description.dropFirst("/zookeeper/quota".count)))
            throw LauncherError(
                "\(path) has a quota within that of \(application.name). Remove it: \(run: .cli, "delquota", path)"
            )
        }
    }

    func setQuota(of application: Application, at top: Path) async throws {
        guard let quota = application.quota else { return }
        let limits = top.quotaFolder.appending("zookeeper_limits")
        let text =
            "count=-1,bytes=-1=;byteHardLimit=\(quota.bytes ?? -1);countHardLimit=\(quota.znodes ?? -1)"
        try await create(top.quotaFolder, acl: ACL.open.closedToWrites)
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
        try await create(top.quotaFolder.appending("zookeeper_stats"), acl: ACL.readOnly)
        guard report.otherCount > countBefore else { return }
        let used = try await usage(of: top)
        for (unit, used, limit) in [
            ("znodes", used.znodes, quota.znodes), ("bytes", used.bytes, quota.bytes),
        ] {
            guard let limit, used >= limit else { continue }
            report.harms.append(
                "\(application.name) has \(used) \(unit)\(application.paths.count > 1 ? " in \(top)" : "") and a quota of \(limit), so it cannot grow"
            )
        }
    }

    /// Returns the servers' count of a subtree; before its first quota, this counts by itself.
    private func usage(of top: Path) async throws -> (znodes: Int, bytes: Int) {
        let stats = top.quotaFolder.appending("zookeeper_stats")
        let data = try await step {
            try await $0.exists(stats) == nil ? nil : await $0.getData(stats).data
        }
        let numbers = String(decoding: data ?? [], as: UTF8.self).split { !$0.isNumber }.compactMap
        { Int($0) }
        if numbers.count >= 2 { return (numbers[0], numbers[1]) }
        var used = (znodes: 0, bytes: 0)
        _ = try await rewrite(
            [top], by: { $1 },
            visited: {
                used.znodes += 1
                used.bytes += Int($0.stat.dataLength)
            })
        return used
    }
}

extension Path {
    var quotaFolder: Path { "/zookeeper/quota\(self)" }
}
