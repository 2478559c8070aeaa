// Restores the data of all servers. If `restore` is killed, the next start completes it, or deletes
// what it has prepared: see `settleHistory`.

internal import AviaryRecords
package import Messages
internal import ServerHosts
import Specs
package import Storage

extension ManagedEnsemble {
    /// What to tell the user before a command completes an interrupted restore; nil if there is none.
    package var openRestoreNote: Message? {
        state.hasOpenRestore
            ? "a restore of \(folder.name) was interrupted; it is completed now" : nil
    }

    private func restoreSteps(_ chosen: [ServerFolder]) -> RestoreSteps {
        RestoreSteps(switches: chosen.map { HistorySwitch(.restore, of: $0) }, store: folder.store)
    }

    /// Gives all servers the history that `write` writes.
    ///
    /// Call it while all servers are stopped, and no other command can start them. The former history
    /// of each server stays in its data directory as `name`.
    package func restore(
        keepingFormerAs name: String,
        _ write: (DataDirectories, any FileSystem) throws -> Void
    ) throws {
        let whole = restoreSteps(servers)
        try folder.store.update { $0.hasCopies = true }
        for server in servers { try server.setOwner() }
        try HistorySwitch.prepare(whole.switches, write)
        try whole.begin(keepingFormerAs: name)
        try whole.complete()
        try whole.end()
        try folder.store.update { $0.hasCopies = false }
    }

    /// Makes sure that no server starts with a history that the others have left.
    func settleHistory() throws {
        try folder.state.requireRecovered()
        try completeRestore()
        let now = try folder.state
        if now.hasCopies, !now.hasOpenRestore { try removeCopies() }
    }

    /// Deletes what an interrupted restore or recovery has written before it replaced any data.
    private func removeCopies() throws {
        servers.connect()
        let reachable = servers.filter { $0.host.problem == nil }
        for files in reachable {
            for reason in HistorySwitch.Reason.allCases {
                try HistorySwitch(reason, of: files).removeStaged()
            }
        }
        // A recovery also prepares servers that are no members yet.
        for name in try POSIXFileSystem().list(folder.path) where Int(name) != nil {
            try FileTree.removeIfThere(
                "\(folder.path)/\(name)/data/recovering", of: POSIXFileSystem())
        }
        if reachable.count == servers.count { try folder.store.update { $0.hasCopies = false } }
    }

    /// Completes an interrupted restore, so that no server starts with the former data.
    ///
    /// Does nothing if there is none. Servers on hosts that cannot be reached get their data before
    /// their own start.
    package func completeRestore() throws {
        guard try folder.state.hasOpenRestore else { return }
        servers.connect()
        let reachable = servers.filter { $0.host.problem == nil }
        let left = restoreSteps(reachable)
        let waiting = try left.waiting
        for files in reachable
        where waiting.contains(files.server.id) && ServerProcess(files).pid != nil {
            throw LauncherError(
                "server \(files.server.id) runs with the data from before an interrupted restore. "
                    ++ "Stop it first: \(run: .down, "--ensemble", folder.name)")
        }
        try left.complete()
        if reachable.count == servers.count { try left.end() }
    }

    /// Forgets an interrupted restore, because all servers have got other data since then.
    package func forgetRestore() throws {
        if try folder.state.hasOpenRestore { try restoreSteps(servers).end() }
    }
}

/// The order in which a restore gives all servers another history, or none of them.
///
/// If servers with different histories start, acknowledged writes are lost. So a restore has these
/// steps, and it can be interrupted between any two operations:
///
/// 1. The new history is written beside the present one of every server, into `restoring`.
/// 2. A mark in the launcher's folder says that the switch goes on. From now on, every start
///    completes it first.
/// 3. All servers put their present history away.
/// 4. All servers get the new one. So a server that the user starts by hand never finds the former
///    history while another one has the new one.
/// 5. The mark loses these servers. It stays as long as there are others, on hosts that cannot be
///    reached.
struct RestoreSteps {
    /// What the mark says.
    struct Mark: Equatable {
        /// The name under which the former history stays in each directory.
        var formerName: String
        /// The ids of the servers that do not have the new history yet.
        var servers: Set<Int>
        /// The epoch of the new history; nil if it is unknown.
        var epoch: Epoch?

        var text: String {
            let words = [formerName] + servers.sorted().map(String.init)
            // Earlier releases ignore this word.
            return (words + (epoch.map { ["epoch=\($0.rawValue)"] } ?? []))
                .joined(separator: " ") + "\n"
        }

        init(_ formerName: String, _ servers: Set<Int>, _ epoch: Epoch?) {
            (self.formerName, self.servers, self.epoch) = (formerName, servers, epoch)
        }

        init?(_ text: String) {
            let words = text.split { $0 == " " || $0.isNewline }
            guard text.hasSuffix("\n"), let name = words.first, !name.contains("/") else {
                return nil
            }
            let epoch = words.first { $0.hasPrefix("epoch=") }.flatMap { Int32($0.dropFirst(6)) }
            self.init(
                String(name), Set(words.dropFirst().compactMap { Int($0) }),
                epoch.map { Epoch($0) })
        }
    }

    let switches: [HistorySwitch]
    let store: StateStore

    /// Decides that all servers get the new history.
    func begin(keepingFormerAs name: String) throws {
        do {
            let epoch = try switches.first?.epoch(staged: true)
            let mark = Mark(name, Set(switches.map(\.server)), epoch)
            try store.update { $0.restore = mark }
        } catch {
            // The mark may be there nevertheless. Then it needs the new history.
            if (try? forget()) != nil { abandon() }
            throw error
        }
    }

    /// Gives the servers the new history, as far as they do not have it.
    ///
    /// Does nothing if no switch is open. If a server is not among `switches`, `end` must not follow.
    func complete() throws {
        guard var mark = try store.read().restore else { return }
        let left = switches.filter { mark.servers.contains($0.server) }
        let epoch = try epoch(of: mark)
        let waiting = try left.filter { try !$0.hasJoined(epoch) }
        for each in waiting { try each.putAway(as: mark.formerName) }
        for each in waiting { try each.takeNew() }
        // Whatever happens to their data from now on, it is no part of this switch.
        mark.servers.subtract(left.map(\.server))
        try store.update { $0.restore = mark.servers.isEmpty ? nil : mark }
        for each in left { each.abandon() }
    }

    /// The servers that have their former history, although the new one is ready.
    var waiting: [Int] {
        get throws {
            guard let mark = try store.read().restore else { return [] }
            let epoch = try epoch(of: mark)
            var found: [Int] = []
            for each in switches where mark.servers.contains(each.server) {
                if try !each.hasJoined(epoch), try each.isWaiting { found.append(each.server) }
            }
            return found
        }
    }

    /// Returns the epoch of the new history; nil if it is unknown.
    private func epoch(of mark: Mark) throws -> Epoch? {
        // An earlier release has not noted it, but the servers that have the new history tell it.
        try mark.epoch
            ?? switches.filter { try $0.hasPutAway(mark.formerName) }.compactMap { try $0.epoch() }
            .min()
    }

    /// Ends a switch after all servers have the new history.
    func end() throws {
        try forget()
        abandon()
    }

    /// Deletes the mark.
    private func forget() throws { try store.update { $0.restore = nil } }

    /// Removes what `prepare` has written, and what is left of its folders.
    private func abandon() {
        for each in switches { each.abandon() }
    }
}

extension HistorySwitch {
    /// Whether the server has the new history.
    ///
    /// It may have got that from the others, with what came after it: its host came back and started it,
    /// with an empty disk or with its former data.
    fileprivate func hasJoined(_ epoch: Epoch?) throws -> Bool {
        guard let epoch, let own = try self.epoch() else { return false }
        return own >= epoch
    }
}
