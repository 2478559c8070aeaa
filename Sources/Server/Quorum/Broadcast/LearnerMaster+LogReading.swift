import AviaryRecords

/// The progress of reading the log on disk for a learner.
struct LogReading {
    /// How often the log is read again, at most, because new commits have left memory in the
    /// meantime.
    static let roundCountMax = 4

    /// The last zxid of the range that is being read.
    var end: Zxid
    /// The last transaction that was sent; before the first, the last that the learner has.
    var position: Zxid
    /// Whether the learner was told to expect history.
    ///
    /// After that it cannot take a snapshot on this link.
    var hasBegun = false
    /// How many ranges were requested.
    var roundCount = 1
}

// A learner may lack transactions that are no longer in memory. It then gets the first part of them
// from the log on disk, piece by piece, and the rest from memory. Proposals and commits continue
// meanwhile. The learner is registered for them only when memory takes over, in the same step that
// chooses the rest to send.

extension LearnerMaster {
    /// Returns whether the log on disk may be read for a server.
    func mayReadLog(for server: ServerID, _ context: PeerContext) -> Bool {
        context.settings.snapshotSizeFactor >= 0 && !snapshotReceivers.contains(server)
    }

    mutating func beginReadingLog(
        through end: Zxid, at index: Int, _ context: inout PeerContext
    ) {
        let last = learners[index].truncation ?? learners[index].lastLogged
        learners[index].phase = .readingLog
        learners[index].logReading = LogReading(end: end, position: last)
        context.effects.add(.readLog(learners[index].link, after: last, through: end))
    }

    /// Sends a piece of the log to the learner, and asks for the next.
    mutating func logRead(
        _ link: LinkID, _ proposals: [Proposal], isLast: Bool, _ context: inout PeerContext
    ) {
        guard let index = learners.firstIndex(where: { $0.link == link }),
            learners[index].phase == .readingLog, var reading = learners[index].logReading
        else { return }
        if !reading.hasBegun {
            note("Sending DIFF up to \(reading.end) from the log on disk", index, &context)
            beginDifference(through: context.history.delivered, at: index, &context)
            reading.hasBegun = true
        }
        // The driver reads the next piece only after the last one was sent, so the learner is
        // alive.
        learners[index].lastHeard = context.now
        sendCommitted(proposals, link, &context)
        reading.position = proposals.last?.zxid ?? reading.position
        learners[index].logReading = reading
        if !isLast {
            context.effects.add(.readMoreLog(link))
        } else if reading.position == reading.end {
            goOnFromMemory(at: index, reading, &context)
        } else {
            logReadFailed(link, "it ends at \(reading.position)", &context)
        }
    }

    /// Sends the rest from memory, after the requested range was read from disk.
    ///
    /// If too much was committed meanwhile and memory has lost a part, the disk is read again.
    private mutating func goOnFromMemory(
        at index: Int, _ reading: LogReading, _ context: inout PeerContext
    ) {
        let link = learners[index].link
        let plan = SynchronizationPlan(
            for: reading.position, history: context.history, includesTail: !isEstablished,
            readsLog: reading.roundCount < LogReading.roundCountMax)
        switch plan.order {
        case .diff:
            learners[index].logReading = nil
            sendRest(plan.proposals, at: index, &context)
        case .readLog(let end):
            learners[index].logReading?.end = end
            learners[index].logReading?.roundCount += 1
            context.effects.add(.readLog(link, after: reading.position, through: end))
        case .truncate, .snapshot:
            logReadFailed(link, "transactions are committed faster than the log is read", &context)
        }
    }

    /// Falls back to a snapshot, because the log cannot be read, or not completely.
    ///
    /// A learner that already expects history is disconnected, and gets the snapshot when it
    /// returns.
    mutating func logReadFailed(
        _ link: LinkID, _ reason: String, _ context: inout PeerContext
    ) {
        guard let index = learners.firstIndex(where: { $0.link == link }),
            learners[index].phase == .readingLog
        else { return }
        let server = learners[index].server
        context.note("Server \(server) gets a snapshot, not the log on disk: \(reason)")
        guard learners[index].logReading?.hasBegun == false else {
            snapshotReceivers.insert(server)
            drop(link, &context)
            return
        }
        learners[index].logReading = nil
        let plan = SynchronizationPlan.snapshot(context.history, !isEstablished)
        order(plan, at: index, &context)
        sendRest(plan.proposals, at: index, &context)
    }
}
