import AviaryMutants
import AviaryRecords
import Configuration
import Formats
import Quorum
package import Storage
import Tree

// A server deletes a history only if its leader has proved that it has all of it. Otherwise it sets the files
// aside, and tells the operator if it knows that they have acknowledged writes which the leader lacks.

/// What a server knows about the histories that it leaves.
struct FormerHistories {
    /// The time between two writes of the `CommitMark`, in milliseconds.
    static let markInterval: Int64 = 500

    /// The histories on the disk that an operator must look at.
    var alarming: [FormerHistory] = []
    /// The label for the present files, if this server has rejected them and needs a leader's snapshot.
    var label: FormerHistory.Label?
    /// The top and the end of the tree that a leader's snapshot has replaced in memory.
    var replaced: (top: TreeTop, last: Zxid)?
    var marked = Zxid.zero
    var nextMark = Int64.min
}

extension Replica {
    /// Notes on the disk how far the history is committed, if it is time.
    func markCommits() {
        guard now.monotonicMilliseconds >= former.nextMark,
            let zxid = role == .standalone ? lastZxid : peer?.lastSeenCommit,
            zxid != former.marked, !zxid.isEpochStart
        else { return }
        former.marked = zxid
        former.nextMark = now.monotonicMilliseconds + FormerHistories.markInterval
        disk.mark(committed: zxid)
    }

    /// Notes the last commit at once, because the server stops.
    package func markLastCommit() {
        former.nextMark = .min
        markCommits()
    }

    /// Remembers the top of the tree, before the first part of a leader's snapshot replaces it.
    func rememberTreeTop() {
        guard !database.isPartial, let peer else { return }
        let isExact = database.aheadThrough <= lastZxid
        let top = isExact ? TreeTop(tree, agreedThrough: peer.agreedThrough) : nil
        former.replaced = top.map { ($0, peer.lastLogged) }
    }

    /// Notes on the disk that the files must not be served, and must stay after a leader has sent its snapshot.
    func rejectHistory(as label: FormerHistory.Label) throws(StorageError) {
        guard former.label == nil else { return }
        former.label = label
        do throws(StorageError) { try disk.persist(rejection: label) } catch {
            throw explained(error, isOnlyCopy: true)
        }
        // Reads must not go on while the copy is on its way.
        if isReadOnly { closeAllSessions() }
        leaveReadOnlyMode()
    }

    /// Refuses a rejected history, and forgets the marks of any other one.
    ///
    /// A standalone server continues the last epoch, but not with the transactions of that epoch's leader.
    func prepareHistoryForRunningAlone() throws(StorageError) {
        guard former.label == nil else {
            throw StorageError(
                .refused, "has data that differs from that of the other servers of its ensemble",
                path: settings.description.dataDirectory,
                advice: "start this server as a member, and it copies the leader's data. If the "
                    + "others are lost, use 'aviary recover'")
        }
        guard let marks = database.recoveredMarks, marks.last > marks.unknownThrough,
            !Mutant.standaloneKeepsMarks.isOn
        else { return }
        let end = Zxid(epoch: lastZxid.epoch, counter: .max)
        try disk.persist(.init(snapshot: end, marks: EpochMarks(unknownThrough: end).bytes))
    }

    /// Whether the history that a leader cuts or replaces now may have something that the leader lacks.
    var needsCopy: Bool { peer?.historyProof != .contained || Mutant.containedHistoryCopied.isOn }

    /// Writes the database to a snapshot, which replaces the history on disk; durable on return.
    func saveSnapshot(_ zxid: Zxid, keepingFormerAs chosen: FormerHistory.Label? = nil)
        throws(StorageError)
    {
        var label = chosen ?? former.label.take()
        if let (top, last) = former.replaced.take(), label == nil, top.contradicts(tree) {
            label = FormerHistory.Label(.diverged, last)
        }
        let history: FormerHistory?
        do throws(StorageError) {
            history = try disk.saveSnapshot(
                zxid, body: SnapshotBody(tree, sessions: sessions.sorted),
                trailer: database.snapshotTrailer, marks: chosen == nil ? peer?.marks.bytes : nil,
                keepingFormerAs: label ?? (needsCopy ? FormerHistory.Label(.cut, zxid) : nil))
        } catch {
            throw chosen == nil ? explained(error, isOnlyCopy: label != nil) : error
        }
        database.saved(zxid, now)
        former.marked = .zero
        if let history { announce(history) }
    }

    /// Says in an error that the server stays out because it keeps its files.
    func explained(_ error: StorageError, isOnlyCopy: Bool = false) -> StorageError {
        guard error.code == .noSpace else { return error }
        var error = error
        error.message +=
            ". This server does not join: the leader's data does not fit beside its own"
        if isOnlyCopy {
            error.advice =
                "its files may be the only copy of acknowledged writes, which the leader lacks. Give "
                + "it a larger disk, or move its version-2 folders to another disk, and start it again"
        }
        return error
    }

    /// Logs where a history is now, and how it comes back.
    func announce(_ history: FormerHistory) {
        let place = history.folders.joined(separator: " and ")
        let command =
            "aviary restore \(ShellWord.quoted(history.snapshots)) --path / \(optionsOfClients)"
        switch history.label.kind {
        case .cut:
            log(
                .info,
                "The former files stay in \(place), because nothing proves that the leader has all "
                    + "their transactions. The server keeps the newest \(FormerHistory.cutCountMax) "
                    + "such folders")
        case .replaced:
            log(
                .warning,
                "The files from before the restore stay in \(place) until you delete them. To "
                    + "bring that tree back: \(command)")
        case .diverged, .differing:
            guard !former.alarming.contains(history) else { return }
            former.alarming.append(history)
            log(
                .error,
                "Server \(settings.server): \(history.sentence). To bring that tree back (--plan "
                    + "only shows the changes): \(command). If you do not need it, delete the files"
            )
        }
    }

    /// The options by which a command on this machine reaches this server.
    private var optionsOfClients: String {
        let (keys, ports) = (settings.keys, settings.description)
        let isPlain = ports.clientPort > 0
        let bound = isPlain ? keys.clientPortAddress : keys.secureClientPortAddress
        let host =
            bound.flatMap { ["0.0.0.0", "::", "[::]"].contains($0) ? nil : $0 } ?? "localhost"
        let address =
            "\(HostName.bracketed(host)):\(isPlain ? ports.clientPort : ports.secureClientPort)"
        return "--server \(ShellWord.quoted(address))"
            + (isPlain ? "" : " --client-configuration FILE")
    }

    /// The former histories that this server warns of.
    package var alarmingHistories: [FormerHistory] { former.alarming }

    /// Takes the former histories on the disk; `known` were the alarming ones before the driver looked.
    package func examined(histories: [FormerHistory], known: [FormerHistory]) {
        former.alarming.removeAll { known.contains($0) && !histories.contains($0) }
        for history in histories where history.isAlarming { announce(history) }
    }

    var formerHistoryWarnings: [StandingWarning] {
        former.alarming.map { StandingWarning($0.sentence, isError: true, folder: $0.snapshots) }
    }
}

extension FormerHistory {
    fileprivate var sentence: String {
        (label.kind == .differing
            ? "its tree differed from that of the others, and was replaced"
            : "its history, up to \(label.zxid), had committed transactions that the leader lacks, "
                + "and was replaced")
            + ". The former files may be the only copy of acknowledged writes. They are in "
            + folders.joined(separator: " and ")
    }
}
