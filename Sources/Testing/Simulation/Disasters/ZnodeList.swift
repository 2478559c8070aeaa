import AviaryJute
import AviaryRecords
import Storage

/// Takes out of a snapshot what the checks of a disaster compare.
struct ZnodeList: SnapshotSink {
    /// The znodes, with the transactions that created them.
    private(set) var znodes: [Path: Zxid] = [:]
    /// The sessions, and the owners of ephemeral znodes.
    private(set) var sessions: Set<SessionID> = []
    /// The data of `/zookeeper/config`.
    private(set) var configuration: [UInt8] = []

    mutating func receivedSession(_ session: SessionID, timeout: Int32) { sessions.insert(session) }
    mutating func receivedACL(_ list: [ACL], index: Int64) {}
    mutating func receivedEnd() {}

    mutating func receivedZnode(path: RawSpan, data: RawSpan?, aclIndex: Int64, stat: StatPersisted)
    {
        let path = Path(Array(copying: path))
        znodes[path] = stat.czxid
        // Containers and znodes with a time to live have a negative owner.
        if stat.ephemeralOwner > 0 { sessions.insert(SessionID(stat.ephemeralOwner)) }
        if path == "/zookeeper/config", let data { configuration = Array(copying: data) }
    }
}
