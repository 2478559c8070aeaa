import AviaryRecords

/// The proposals that a log does not hold durably yet, reduced to two: the oldest watched one and
/// the newest.
///
/// This is enough to notice a disk that makes no progress while its server answers pings.
struct AcknowledgementLag {
    private struct Entry {
        var zxid: Zxid
        var since: Int64
    }

    private var oldest: Entry?
    private var newest: Entry?

    /// The time since which the watched proposal waits; nil if none does.
    var since: Int64? { oldest?.since }

    mutating func proposed(_ zxid: Zxid, now: Int64) {
        let entry = Entry(zxid: zxid, since: now)
        if oldest == nil { oldest = entry } else { newest = entry }
    }

    /// Leaves out a pause in which this server could hear no acknowledgement.
    mutating func delay(by pause: Int64, now: Int64) {
        if let oldest { self.oldest?.since = min(now, oldest.since + pause) }
        if let newest { self.newest?.since = min(now, newest.since + pause) }
    }

    mutating func acknowledged(_ zxid: Zxid) {
        guard let watched = oldest, watched.zxid <= zxid else { return }
        if let newest, newest.zxid > zxid { oldest = newest } else { oldest = nil }
        newest = nil
    }
}
