// Reads the files of a server that may never run again. Nothing is changed, and damage ends the
// history where it is.

import AviaryJute
package import AviaryRecords
import Configuration
package import Storage

extension Remains {
    private static let membersPath = Array("/zookeeper/config".utf8)

    /// Reads the history in these files, as a server would at its start.
    ///
    /// - Returns: nil if there is none.
    /// - Throws: An error if there is one, but nothing of it can be read.
    package static func read(
        snapshots: [DataFile], logs: [DataFile], epochs: EpochFiles?, of server: ServerID? = nil,
        in fileSystem: any FileSystem
    ) throws(StorageError) -> Remains? {
        if snapshots.isEmpty, logs.isEmpty { return nil }
        var problem: (zxid: Zxid, error: StorageError)?
        var best: Remains?
        for file in snapshots.reversed() {
            var remains = Remains(server: server, last: file.zxid)
            do throws(StorageError) {
                try remains.read(file, logs, in: fileSystem)
            } catch {
                guard error.code == .damaged else { throw error }
                if problem == nil { problem = (file.zxid, error) }
                continue
            }
            // An older snapshot is better if it leads to the same end, without a part of what came
            // after that.
            if remains.last >= best?.last ?? .none { best = remains }
            if remains.partlyThrough == nil { break }
        }
        guard var best else {
            throw problem?.error
                ?? StorageError(
                    .notFound, "has logs, but no snapshot from which their history begins",
                    path: logs.first?.directory ?? "")
        }
        // All that a snapshot has was in the log before, unless a leader has sent it.
        if let problem, problem.zxid > best.last, !problem.zxid.isEpochStart {
            best.damage = best.damage ?? problem.error
        }
        if let epochs { try best.read(epochs) }
        return best
    }

    /// Reads a snapshot and the log after it.
    private mutating func read(
        _ file: DataFile, _ logs: [DataFile], in fileSystem: any FileSystem
    ) throws(StorageError) {
        var summary = SnapshotSummary()
        let trailer = try SnapshotFileReader.read(file, in: fileSystem, into: &summary)
        snapshot = file
        sessions = summary.sessions
        if let members = summary.members { self.members = [members] }
        let known = try KnownZxids(beside: file.directory, in: fileSystem).read()
        let earlierDamage = try read(logs, known: known, in: fileSystem)
        if entry == nil { findLast(in: logs, of: fileSystem) }
        let end = max(trailer.lastZxid ?? .zero, trailer.digest?.zxid ?? .zero)
        // A new leader's snapshot ends with the start of its epoch, which is no transaction.
        if end > last, damage != nil || !end.isEpochStart { partlyThrough = end }
        // The history goes on after it, but no server starts from such a disk.
        damage = damage ?? earlierDamage
    }

    /// Reads the log after the snapshot, and returns damage in front of it.
    private mutating func read(
        _ logs: [DataFile], known: [Zxid], in fileSystem: any FileSystem
    ) throws(StorageError) -> StorageError? {
        var check = HistoryCheck(after: last, known: known)
        do throws(StorageError) {
            var scan = try LogScan(logs, from: last.next, in: fileSystem)
            while let (entry, file, offset) = try scan.next() {
                _ = check.received(entry.zxid, beginsLog: false)
                guard !check.hasSkipped else {
                    damage = StorageError(
                        .damaged, "nothing is there between \(last) and \(entry.zxid)",
                        path: file.path, offset: offset)
                    return nil
                }
                take(entry)
            }
            if let end = check.missingEnd {
                damage = StorageError(
                    .damaged,
                    "nothing is there after \(last), although the server has logged \(end)",
                    path: logs.last?.directory ?? snapshot?.directory ?? "")
            }
            return scan.earlierDamage
        } catch {
            guard error.code == .damaged else { throw error }
            damage = error
            return nil
        }
    }

    /// Looks for the last transaction in the log before the snapshot, to know its time.
    private mutating func findLast(in logs: [DataFile], of fileSystem: any FileSystem) {
        do throws(StorageError) {
            var scan = try LogScan(logs, from: last, in: fileSystem)
            guard let (found, _, _) = try scan.next(), found.zxid == last else { return }
            let bytes = found.bytes.rawSpan
            var reader = JuteReader(bytes)
            let header = try? TransactionHeader(from: &reader)
            (time, isRestored) = (header?.time, header?.cxid == .restored)
            entry = found
        } catch {
            // The history does not need that part.
        }
    }

    private mutating func take(_ entry: LogEntry) {
        last = entry.zxid
        self.entry = entry
        let bytes = entry.bytes.rawSpan
        var reader = JuteReader(bytes)
        guard let header = try? TransactionHeader(from: &reader) else { return }
        (time, isRestored) = (header.time, header.cxid == .restored)
        switch header.type {
        case .createSession: sessions.insert(header.session)
        case .closeSession: sessions.remove(header.session)
        case .reconfig:
            guard let transaction = try? Transaction(decoding: entry.bytes),
                case .reconfig(_, let text, _) = transaction.body,
                var changed = try? Membership(governing: text ?? [])
            else { return }
            changed.version = entry.zxid.rawValue
            members.append(changed)
        case .setData:
            // Only a recovery writes there, to end the former members.
            if entry.bytes.dropFirst(36).starts(with: Remains.membersPath) { members = [] }
        default: break
        }
    }

    private mutating func read(_ files: EpochFiles) throws(StorageError) {
        let logged = max(last.epoch, .zero)
        isRejected = try files.rejection.read() != nil
        do throws(StorageError) {
            let stored = try files.stored()
            promised = stored.accepted
            if server == nil, stored.current == nil { return }
            // Only the operator knows whether this is a history of the ensemble.
            if server != nil, let accepted = stored.accepted, accepted < logged {
                throw StorageError(
                    .refused,
                    "says epoch \(accepted), but the log has epoch \(logged): the server has run "
                        + "standalone, or the files come from different times. If the log is that of "
                        + "the ensemble, remove acceptedEpoch and currentEpoch",
                    path: files.acceptedPath)
            }
            // The log can be ahead of the file, as `EpochFiles.start` explains.
            epoch = max(stored.current ?? logged, logged)
        } catch {
            guard error.code == .damaged else { throw error }
            damage = damage ?? error
        }
        // What is missing here may have been the history of a later leader.
        if damage != nil { epoch = logged }
    }

    /// Takes the sessions and the members out of a snapshot.
    private struct SnapshotSummary: SnapshotSink {
        var sessions: Set<SessionID> = []
        var members: Membership?

        mutating func receivedSession(_ session: SessionID, timeout: Int32) {
            sessions.insert(session)
        }

        mutating func receivedACL(_ list: [ACL], index: Int64) {}

        mutating func receivedZnode(
            path: RawSpan, data: RawSpan?, aclIndex: Int64, stat: StatPersisted
        ) {
            // The session may be later than the list of sessions, which comes first.
            if case .ephemeral(let owner) = OwnerKind(stat.ephemeralOwner) {
                sessions.insert(owner)
            }
            guard path.byteCount == Remains.membersPath.count, let data,
                Array(copying: path) == Remains.membersPath,
                let found = try? Membership(text: Array(copying: data)), !found.members.isEmpty
            else { return }
            members = found
        }

        mutating func receivedEnd() {}
    }
}
