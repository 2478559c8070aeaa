internal import AviaryJute
internal import AviaryRecords
internal import DequeModule

// Requests whose callers no longer wait, and watches whose watchers have gone.

extension SessionMachine {
    /// Completes a request at once, because its task was cancelled.
    ///
    /// A request that was sent cannot be taken back: the server may perform it.
    package mutating func withdraw(_ id: RequestID) -> [SessionEffect] {
        if let place = waiting.firstIndex(where: { $0.id == id }) {
            waiting.remove(at: place)
            return [.completed(id, SessionReply(error: .cancelled))]
        }
        let reply = SessionReply(error: .cancelled, mayHaveBeenPerformed: true)
        if let place = inFlight.firstIndex(where: { $0.id == id && !$0.isWithdrawn }) {
            inFlight[place].isWithdrawn = true
            return [.completed(id, reply)]
        }
        if let place = credentials.firstIndex(where: { $0.waiter == id }) {
            credentials[place].waiter = nil
            return [.completed(id, reply)]
        }
        return []
    }

    /// Removes watches that a server has removed, and returns their watchers.
    package mutating func forgetWatches(_ kind: WatchKind, at path: Path) -> [WatcherID] {
        watches.forget(kind, at: path)
    }

    /// Ends the watch of one watcher.
    package mutating func endWatch(_ watch: WatchIntent, now: Int64) -> [SessionEffect] {
        var effects: [SessionEffect] = []
        endWatch(watch, now: now, &effects)
        return effects
    }

    /// Ends the watch of one watcher, and removes a persistent watch from the server if no other
    /// watcher needs it.
    mutating func endWatch(
        _ watch: WatchIntent, now: Int64, _ effects: inout [SessionEffect]
    ) {
        guard watch.watcher != .session else { return }
        let isUnused = watches.remove(watch)
        // The server removes watches that fire once by itself.
        guard isUnused, watch.kind.isLasting, case .serving = phase, goodbyeDeadline == nil else {
            return
        }
        // Another watcher has asked for the same watch, which the server must keep.
        let isWanted = inFlight.contains {
            $0.watch?.kind == watch.kind && $0.watch?.path == watch.path
        }
        guard !isWanted else { return }
        var writer = JuteWriter()
        let kind: WatchKind = watch.kind == .recursive ? .recursive : .persistent
        kind.request(for: watch.path).write(to: &writer)
        let request = SessionRequest(
            id: RequestID(0), type: .removeWatches, body: writer.copyBytes())
        send(request, now: now, &effects)
        inFlight[inFlight.count - 1].isWithdrawn = true
    }
}
