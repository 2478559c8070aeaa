import AviaryClient
import AviaryJute
import AviaryRecords

/// `setquota`: limits the number of znodes, or their bytes of data, at and below a path.
struct SetQuotaCommand: ShellCommand {
    let name = "setquota"
    let usage = "-n|-b|-N|-B val path"
    let options: [OptionRule] = [
        .value("b", "bytes soft quota"), .value("B", "bytes hard quota"),
        .value("n", "num soft quota"), .value("N", "num hard quota"),
    ]

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        guard let limit = try QuotaText.limit(in: arguments) else {
            throw CommandFailure(
                "Missing required option: [-n num soft quota, -b bytes soft quota, -N num hard "
                    + "quota, -B bytes hard quota]")
        }
        guard let word = arguments.words.first else { throw misuse }
        let path = try Path(typed: word)
        let value = try Self.value(of: limit, arguments)
        guard !path.isWithin(QuotaPlace.top) else {
            throw CommandFailure("cannot set a quota under the path: \(QuotaPlace.top)")
        }
        let session = try shell.connected()
        let isThere = try await asking { () async throws(ZooKeeperError) in
            try await session.exists(path, watch: .none) != nil
        }
        guard isThere else { throw CommandFailure("\(path) does not exist.") }
        try await refuseNesting(path, session)
        let (limits, used) = try await asking { () async throws(ZooKeeperError) in
            try await Self.set(limit, to: value, of: path, session)
        }
        warn(limits, used, shell.console)
    }

    private static func value(
        of limit: QuotaText.Limit, _ arguments: Arguments
    ) throws(CommandFailure) -> Int64 {
        let text = arguments.value(limit.rawValue) ?? ""
        let isCount = limit == .count || limit == .hardCount
        guard let value = isCount ? Int32(text).map(Int64.init) : Int64(text) else {
            throw CommandFailure("-\(limit.rawValue) takes a number, not \(text)")
        }
        if isCount, value <= 0 { throw CommandFailure("the num quota must be greater than zero") }
        if value < 0 {
            throw CommandFailure("the bytes quota must be greater than or equal to zero")
        }
        return value
    }

    /// Fails if a path above or below has a quota: quotas cannot be nested.
    private func refuseNesting(
        _ path: Path, _ session: any ShellSession
    ) async throws(CommandFailure) {
        func hasQuota(_ folder: Path) async throws(CommandFailure) -> [Path]? {
            do throws(ZooKeeperError) {
                let names = try await session.getChildren(folder, watch: .none).children
                if folder != QuotaPlace.folder(of: path), names.contains(QuotaPlace.limitsName) {
                    return nil
                }
                return names.filter { $0 != QuotaPlace.limitsName && $0 != QuotaPlace.usageName }
                    .map { folder.appending($0) }
            } catch {
                if error.code == .noNode { return [] }
                throw CommandFailure(error)
            }
        }
        var above = path.parent
        while let parent = above, parent != .root {
            guard try await hasQuota(QuotaPlace.folder(of: parent)) != nil else {
                throw CommandFailure("\(path) has a parent \(parent) which has a quota")
            }
            above = parent.parent
        }
        var below = [QuotaPlace.folder(of: path)]
        while let folder = below.popLast() {
            guard let more = try await hasQuota(folder) else {
                let child = Path(Array(folder.bytes.dropFirst(QuotaPlace.top.bytes.count)))
                throw CommandFailure("\(path) has a child \(child) which has a quota")
            }
            below += more
        }
    }

    /// Changes one limit or creates the quota.
    ///
    /// Returns the limits and the current usage.
    private static func set(
        _ limit: QuotaText.Limit, to value: Int64, of path: Path, _ session: any ShellSession
    ) async throws(ZooKeeperError) -> (limits: QuotaText, used: QuotaText) {
        let folder = QuotaPlace.folder(of: path)
        let place = folder.appending(QuotaPlace.limitsName)
        let usage = folder.appending(QuotaPlace.usageName)
        if try await session.exists(place, watch: .none) == nil {
            var missing: [Path] = []
            var next: Path? = folder
            while let each = next, each != .root {
                missing.append(each)
                next = each.parent
            }
            for each in missing.reversed() { try await make(each, nil, session) }
            var limits = QuotaText.unlimited
            limits[limit] = value
            try await make(place, limits.data, session)
            // The server counts from now on, and starts with the existing znodes.
            try await make(usage, QuotaText.unused.data, session)
            return (limits, QuotaText(try await session.getData(usage, watch: .none).data))
        }
        let found = try await session.getData(place, watch: .none)
        var limits = QuotaText(found.data)
        limits[limit] = value
        // The version check detects another client that changes the quota at the same time.
        try await session.setData(place, data: limits.data, version: found.stat.version)
        return (limits, QuotaText(try await session.getData(usage, watch: .none).data))
    }

    private static func make(
        _ path: Path, _ data: [UInt8]?, _ session: any ShellSession
    ) async throws(ZooKeeperError) {
        do throws(ZooKeeperError) {
            try await session.create(path, data: data, acl: ACL.open, mode: .persistent)
        } catch {
            // The znode belongs to the quota of another path too, or another client has just
            // created it.
            guard error.code == .nodeExists else { throw error }
        }
    }

    private func warn(_ limits: QuotaText, _ used: QuotaText, _ console: any Console) {
        func isOver(_ soft: QuotaText.Limit, _ hard: QuotaText.Limit) -> Bool {
            [limits[soft], limits[hard]].contains { $0 > -1 && $0 < used[soft] }
        }
        let text = "[Warning]: the %1 quota you create is less than the existing %1:"
        if isOver(.count, .hardCount) {
            console.result(text.replacing("%1", with: "count") + "\(used[.count])")
        }
        if isOver(.bytes, .hardBytes) {
            console.result(text.replacing("%1", with: "bytes") + "\(used[.bytes])")
        }
    }
}
