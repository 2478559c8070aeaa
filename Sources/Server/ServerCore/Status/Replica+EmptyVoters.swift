import AviaryRecords
import Formats
import Quorum

// Tells the operator why servers without data elect no leader, and takes the operator's decision.

/// The state of an election without a result, as the log has seen it.
struct EmptyVotersLog {
    /// The state at the last look; a state that passes by itself is not logged.
    var seen: StandingWarning?
    var logged: StandingWarning?
}

extension Replica {
    /// Whether an operator can let the servers without data vote for this one, or begin with it.
    package var waitsForEmptyVoters: Bool { emptyVotersWarning?.folder != nil }

    /// The wait of a quorum of empty servers for the others; nil in every other state.
    private var firstStart: FirstStart? { peer?.firstStart(now: now.monotonicMilliseconds) }

    /// Whether `srvr` and `stat` show a mode, although this server serves no client yet.
    var isForming: Bool { firstStart?.isForming == true }

    /// Lets the servers without data vote, as an operator has decided.
    package func acceptEmptyVoters(_ now: Moment) {
        self.now = now
        if peer?.inviteEmptyVoters(now: now.monotonicMilliseconds) == true {
            log(
                .warning,
                "An operator has accepted this server's data: the empty servers may vote for it")
        } else if peer?.beginWithoutMissing(now: now.monotonicMilliseconds) != true {
            return
        }
        settle()
    }

    /// Logs once why no leader comes; the driver calls this every few seconds.
    package func reportEmptyVoters() {
        let warning = emptyVotersWarning
        defer { emptyVotersLog.seen = warning }
        if role != .looking { emptyVotersLog.logged = nil }
        guard let warning, warning == emptyVotersLog.seen, warning != emptyVotersLog.logged
        else { return }
        emptyVotersLog.logged = warning
        let purpose = peer?.emptyVoters == nil ? "begin it anyway" : "continue with this data"
        let command = warning.folder.map {
            ". To \(purpose), type here: aviary recover --accept-empty --data "
                + ShellWord.quoted($0)
        }
        log(.warning, "Server \(settings.server) finds no leader: \(warning.text)\(command ?? "")")
    }

    /// Why no leader comes, with the data directory if an operator can end the wait at this server.
    var emptyVotersWarning: StandingWarning? {
        guard role == .looking, let peer else { return nil }
        guard let voters = peer.emptyVoters else { return firstStart.map(warning(about:)) }
        let isOne = voters.empty.count == 1
        var text =
            "\(named(voters.empty)) \(isOne ? "has" : "have") no data and \(isOne ? "does" : "do") "
            + "not vote, so the data of \(named(voters.filled)) has no majority. Keep "
            + "\(named(voters.filled)) running: empty servers that start alone can begin a new, "
            + "empty history"
        guard voters.best == settings.server else {
            let other = voters.best.map { named([$0]) } ?? named(voters.filled)
            return StandingWarning("\(text). The way out is in the log of \(other)")
        }
        let start = voters.absent.isEmpty ? "" : "start \(named(voters.absent)), or "
        text +=
            ". If other data exists, \(start)mount the missing disks. Otherwise writes after "
            + "\(peer.lastLogged) are lost"
        return StandingWarning(text, folder: dataFolder)
    }

    private func warning(about wait: FirstStart) -> StandingWarning {
        let text =
            "\(named(wait.empty)) \(wait.empty.count == 1 ? "has" : "have") no data, and a new, "
            + "empty history "
        guard wait.filled.isEmpty else {
            return StandingWarning(
                text + "would leave out the data of \(named(wait.filled))", folder: dataFolder)
        }
        var awaited = wait.missing.isEmpty ? [] : [named(wait.missing)]
        if wait.unlistedCount > 0 {
            awaited.append("\(wait.unlistedCount) more of the servers in aviary.serverCount")
        }
        let names = awaited.joined(separator: " and ")
        return StandingWarning(
            text
                + "waits for \(names). If the ensemble has run before, its data may be only there: "
                + "start \(names)", folder: dataFolder)
    }

    private var dataFolder: String {
        String(settings.description.dataDirectory.dropLast("/version-2".count))
    }

    private func named(_ ids: [ServerID]) -> String {
        (ids.count == 1 ? "server " : "servers ") + ids.map(\.description).joined(separator: ", ")
    }
}
