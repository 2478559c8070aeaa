import AviaryRecords

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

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
    var seconds = time_t(milliseconds / 1000)
    if milliseconds % 1000 < 0 { seconds -= 1 }
    var fields = unsafe tm()
    var text = [CChar](repeating: 0, count: 64)
    // Both calls write only into the given buffers, within their sizes, and keep no pointers.
    let isFilled = unsafe localtime_r(&seconds, &fields) != nil
    guard isFilled else { return "\(milliseconds) ms" }
    let length = unsafe strftime(&text, text.count, "%a %b %d %H:%M:%S %Z %Y", &fields)
    guard length > 0 else { return "\(milliseconds) ms" }
    return String(
        decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
}
