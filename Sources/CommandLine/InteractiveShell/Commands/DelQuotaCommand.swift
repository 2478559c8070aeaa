import AviaryClient
import AviaryRecords

/// `delquota`: removes one limit of a path, or its whole quota.
struct DelQuotaCommand: ShellCommand {
    let name = "delquota"
    let usage = "[-n|-b|-N|-B] path"
    let options: [OptionRule] = [
        .flag("b", "bytes soft quota"), .flag("B", "bytes hard quota"),
        .flag("n", "num soft quota"), .flag("N", "num hard quota"),
    ]

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        let limit = try QuotaText.limit(in: arguments)
        guard let word = arguments.words.first else { throw misuse }
        let path = try Path(typed: word)
        let session = try shell.connected()
        let folder = QuotaPlace.folder(of: path)
        let limits = folder.appending(QuotaPlace.limitsName)
        let isThere = try await asking { () async throws(ZooKeeperError) in
            try await session.exists(limits, watch: .none) != nil
        }
        guard isThere else {
            return shell.console.result("Quota does not exist for \(path)")
        }
        try await asking { () async throws(ZooKeeperError) in
            guard let limit else { return try await remove(folder, session) }
            let found = try await session.getData(limits, watch: .none)
            var text = QuotaText(found.data)
            text[limit] = -1
            try await session.setData(limits, data: text.data, version: found.stat.version)
        }
    }

    /// Deletes the two znodes of the quota, and then their parents as long as these are empty.
    private func remove(
        _ folder: Path, _ session: any ShellSession
    ) async throws(ZooKeeperError) {
        for name in [QuotaPlace.limitsName, QuotaPlace.usageName] {
            try await delete(folder.appending(name), session)
        }
        var next: Path? = folder
        while let path = next, path != QuotaPlace.top {
            do throws(ZooKeeperError) {
                try await delete(path, session)
            } catch {
                // The folder contains quotas of other paths.
                guard error.code == .notEmpty else { throw error }
                return
            }
            next = path.parent
        }
    }

    private func delete(_ path: Path, _ session: any ShellSession) async throws(ZooKeeperError) {
        do throws(ZooKeeperError) {
            try await session.delete(path, version: -1)
        } catch {
            guard error.code == .noNode else { throw error }
        }
    }
}
