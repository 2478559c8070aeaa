import AviaryJute
import AviaryRecords
import DequeModule
import Tree

// Notifications for crowds of watchers. A learner cannot delay commits: the leader's pings wait behind
// them. So a commit writes its notification once for the whole crowd, and the turns make the copies.

/// Consecutive notifications, each for one of several crowds.
///
/// A run ends with the driver's call in which it began, at the latest.
final class NotificationRun {
    /// A set of crowds, with a bit for each place in `crowds`.
    typealias Crowds = UInt64

    var crowds: [(watchers: [WatcherID], acl: [ACL])] = []
    /// The connections of all crowds, each once.
    var members: [Connection] = []
    private var entries: [(crowd: Crowds, frame: [UInt8])] = []
    private(set) var byteCount = 0

    var count: Int { entries.count }

    func add(_ event: TreeEvent, zxid: Zxid, for place: Int) {
        var writer = JuteWriter()
        writer.writeNotification(type: event.kind.rawValue, path: event.path, zxid: zxid)
        entries.append((1 << Crowds(place), writer.copyBytes()))
        byteCount += writer.count
    }

    /// Returns the notifications for a member of these crowds, without the first ones of the run.
    func select(_ crowds: Crowds, after skipped: Int) -> (bytes: [UInt8], count: Int) {
        var writer = JuteWriter()
        var count = 0
        for entry in entries[skipped...] where entry.crowd & crowds != 0 {
            writer.writeBytes(entry.frame)
            count += 1
        }
        return (writer.copyBytes(), count)
    }
}

/// The frames that leave before a connection's `output`, in chunks that connections can share.
struct SharedOutput {
    private var chunks = Deque<[UInt8]>()
    private(set) var byteCount = 0

    mutating func append(_ chunk: [UInt8]) {
        chunks.append(chunk)
        byteCount += chunk.count
    }

    /// Removes and returns the first chunks, until they have `size` bytes.
    mutating func take(_ size: Int) -> JuteWriter {
        var piece = JuteWriter(capacity: min(byteCount, 2 * size))
        while piece.count < size, let chunk = chunks.popFirst() { piece.writeBytes(chunk) }
        byteCount -= piece.count
        if chunks.isEmpty { chunks = [] }
        return piece
    }
}

extension Replica {
    /// Notifies those watchers of an event that may read its znode.
    func notify(_ watchers: [WatcherID], of event: TreeEvent, zxid: Zxid) {
        if watchers.count > settings.shares.notifiedPerTurn {
            if output.run?.crowds.count == NotificationRun.Crowds.bitWidth { endRun() }
            let run = output.run ?? NotificationRun()
            output.run = run
            let known = run.crowds.lastIndex { $0.watchers == watchers && $0.acl == event.acl }
            run.add(event, zxid: zxid, for: known ?? addCrowd(watchers, event.acl, to: run))
            if run.byteCount >= settings.shares.sharedBytesPerTurn { endRun() }
            return
        }
        for watcher in watchers {
            guard let connection = connection(of: watcher, reading: event.acl) else { continue }
            catchUp(connection)
            let start = connection.output.count
            connection.output.writeNotification(
                type: event.kind.rawValue, path: event.path, zxid: zxid)
            notified(connection, count: 1, size: connection.output.count - start)
        }
    }

    private func connection(of watcher: WatcherID, reading acl: [ACL]) -> Connection? {
        guard let connection = clients[ConnectionID(watcher.rawValue)],
            access.allows(.read, acl: acl, credentials: connection.credentials)
        else { return nil }
        return connection
    }

    private func notified(_ connection: Connection, count: Int, size: Int) {
        metrics.add(.watchBytes, size)
        output.markNotified(connection)
        statistics.packetsSent += Int64(count)
        connection.statistics.sent += Int64(count)
    }

    /// Adds a crowd to a run, and returns its place there.
    private func addCrowd(_ watchers: [WatcherID], _ acl: [ACL], to run: NotificationRun) -> Int {
        let place = run.crowds.count
        run.crowds.append((watchers, acl))
        for watcher in watchers {
            guard let connection = connection(of: watcher, reading: acl) else { continue }
            if connection.share.crowds == 0 { run.members.append(connection) }
            connection.share.crowds |= 1 << NotificationRun.Crowds(place)
        }
        return place
    }

    /// Gives a connection its notifications of the run so far, because another frame follows.
    func catchUp(_ connection: Connection) {
        guard connection.share.crowds != 0, let run = output.run else { return }
        let skipped = exchange(&connection.share.caughtUpCount, with: run.count)
        let (bytes, count) = run.select(connection.share.crowds, after: skipped)
        connection.output.writeBytes(bytes)
        notified(connection, count: count, size: bytes.count)
    }

    /// Gives all watchers their notifications; members of the same crowds share the bytes.
    func endRun() {
        guard let run = output.run.take() else { return }
        var selections: [NotificationRun.Crowds: (bytes: [UInt8], count: Int)] = [:]
        for connection in run.members {
            let crowds = exchange(&connection.share.crowds, with: 0)
            let skipped = exchange(&connection.share.caughtUpCount, with: 0)
            guard connection.isOpen else { continue }
            let known = skipped == 0 ? selections[crowds] : nil
            let selection = known ?? run.select(crowds, after: skipped)
            if skipped == 0, known == nil { selections[crowds] = selection }
            guard selection.count > 0 else { continue }
            notified(connection, count: selection.count, size: selection.bytes.count)
            share(selection.bytes, with: connection)
        }
    }

    private func share(_ frames: [UInt8], with connection: Connection) {
        guard connection.owedBytes + frames.count >= settings.shares.sharedBytesMin else {
            return connection.output.writeBytes(frames)
        }
        if !connection.output.isEmpty {
            connection.sharedOutput.append(connection.output.copyBytes())
            connection.output.removeAll(keepingAtMost: Connection.outputKept)
        }
        connection.sharedOutput.append(frames)
        guard connection.owedBytes > Connection.outputMax else { return }
        logClosing(
            connection, "notifications",
            "its watches fire faster than this server can send, and \(connection.owedBytes) bytes wait"
        )
        reset(connection)
    }
}
