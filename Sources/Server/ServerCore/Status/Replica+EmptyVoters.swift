import AviaryRecords
import Formats
import Quorum

// Tells the operator why servers without data elect no leader, and takes the operator's decision.

/// The state of an election without a result, as the log has seen it.
struct EmptyVotersLog {
    /// The state at the last look; a state that passes by itself is not logged.
    var seen: EmptyVoters?
    var logged: EmptyVoters?
}

extension Replica {
    /// Whether an operator can let the servers without data vote for this one.
    package var waitsForEmptyVoters: Bool {
        role == .looking && peer?.emptyVoters?.best == settings.server
    }

    /// Lets the servers without data vote for this one, as an operator has decided.
    package func acceptEmptyVoters(_ now: Moment) {
        self.now = now
        guard peer?.inviteEmptyVoters(now: now.monotonicMilliseconds) == true else { return }
        log(
            .warning,
            "An operator has accepted this server's data: the empty servers may vote for it")
        settle()
    }

    /// Logs once why no leader comes; the driver calls this every few seconds.
    package func reportEmptyVoters() {
        let voters = role == .looking ? peer?.emptyVoters : nil
        defer { emptyVotersLog.seen = voters }
        if role != .looking { emptyVotersLog.logged = nil }
        guard voters == emptyVotersLog.seen, voters != emptyVotersLog.logged,
            let warning = emptyVotersWarning
        else { return }
        emptyVotersLog.logged = voters
        let command = warning.folder.map {
            ". To continue with this data, type here: aviary recover --accept-empty --data "
                + ShellWord.quoted($0)
        }
        log(.warning, "Server \(settings.server) finds no leader: \(warning.text)\(command ?? "")")
    }

    /// Why no leader comes, with the data directory if this server is the one to continue with.
    var emptyVotersWarning: StandingWarning? {
        guard role == .looking, let peer, let voters = peer.emptyVoters else { return nil }
        func named(_ ids: [ServerID]) -> String {
            (ids.count == 1 ? "server " : "servers ")
                + ids.map(\.description).joined(separator: ", ")
        }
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
        let folder = settings.description.dataDirectory.dropLast("/version-2".count)
        return StandingWarning(text, folder: String(folder))
    }
}
