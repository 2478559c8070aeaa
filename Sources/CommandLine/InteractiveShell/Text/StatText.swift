import AviaryRecords
import SystemCalls

// The stat of a znode as zkCli prints it, with one field in each line.

/// Returns the lines of a stat.
func statText(_ stat: Stat) -> String {
    """
    cZxid = \(stat.czxid)
    ctime = \(dateText(stat.ctime))
    mZxid = \(stat.mzxid)
    mtime = \(dateText(stat.mtime))
    pZxid = \(stat.pzxid)
    cversion = \(stat.cversion)
    dataVersion = \(stat.version)
    aclVersion = \(stat.aversion)
    ephemeralOwner = \(SessionID(stat.ephemeralOwner))
    dataLength = \(stat.dataLength)
    numChildren = \(stat.numChildren)
    """
}

/// Returns a date such as `Sat Nov 21 04:03:28 UTC 2026`, in the time zone of this machine.
func dateText(_ milliseconds: Int64) -> String {
    let seconds = Int(milliseconds / 1000) - (milliseconds % 1000 < 0 ? 1 : 0)
    return WallClock.localText(seconds: seconds, format: "%a %b %d %H:%M:%S %Z %Y")
        ?? "\(milliseconds) ms"
}
