import AviaryJute
package import AviaryRecords

// `/zookeeper/config` shows the membership. The server itself writes it, not a transaction, and its
// zxid is the version of the membership.

extension DataTree {
    /// Writes a membership to `/zookeeper/config`, without counting a version.
    package func setConfiguration(_ data: [UInt8], zxid: Zxid, time: Int64) {
        guard let index = find(Path("/zookeeper/config")) else { return }
        var stat = persistedStat(of: index)
        stat.version = -1
        stat.mzxid = zxid
        stat.mtime = time
        replaceData(of: index, with: data.rawSpan, stat: stat)
    }
}
