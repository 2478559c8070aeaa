/// Decides whether the event loop writes the log itself.
///
/// Usually a thread of its own writes it, and all entries that arrive meanwhile share the next sync. If
/// one client writes, and waits for each answer, nothing can share. Then it takes longer to wake the
/// thread, and to be woken by it, than a fast disk needs.
///
/// While the loop writes, all others wait. So it does that only if there is nothing else to do, if the
/// disk has long been fast, and if no other server depends on this one: a leader whose disk hangs must go
/// on sending heartbeats, because the disks of the others are enough for a commit.
struct LoneWrites {
    /// How many commits in a row must have had one entry, and little beside it.
    private static let commitsMin = 16
    /// The most events of one commit: the request, its sync, and a few of other clients.
    private static let eventsMax = 8
    /// The longest sync of a fast disk, in milliseconds.
    private static let syncMax: Int64 = 1
    /// A sync that others would notice, in milliseconds.
    private static let stallMin: Int64 = 20
    /// After such a sync, so many fast ones must come first.
    private static let commitsAfterStall = 2000

    /// The commits in a row that the loop could have written; below 0 after a stall.
    private var count = 0
    /// The events since the last commit.
    private var events = 0
    /// Whether the server is part of an ensemble.
    var hasOthers = false

    /// Whether the loop writes the next entry.
    var areExpected: Bool {
        count >= LoneWrites.commitsMin && events <= LoneWrites.eventsMax && !hasOthers
    }

    /// Records that the loop has had something to do.
    mutating func noteEvent() { events += 1 }

    /// Records a commit.
    mutating func committed(entryCount: Int, milliseconds: Int64) {
        if milliseconds >= LoneWrites.stallMin {
            count = LoneWrites.commitsMin - LoneWrites.commitsAfterStall
        } else if entryCount == 1, events <= LoneWrites.eventsMax,
            milliseconds <= LoneWrites.syncMax
        {
            count = min(count + 1, LoneWrites.commitsMin)
        } else {
            count = min(count, 0)
        }
        events = 0
    }
}
