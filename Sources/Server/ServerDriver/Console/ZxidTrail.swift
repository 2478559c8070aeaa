import AviaryRecords
import NIOCore
import ServerProbes

/// The latest zxids of all servers, which tell how far each of them is behind the leader.
///
/// The servers answer at different moments, and a busy leader makes thousands of changes between them.
/// So a server is compared with what the leader had before that server was asked.
struct ZxidTrail: Sendable {
    /// What a server had at a moment between two times.
    struct Reading: Sendable {
        let zxid: Zxid
        let askedAt: NIODeadline
        let answeredAt: NIODeadline
    }

    /// How long readings are kept, and the shortest time between two of them.
    private static let span = TimeAmount.seconds(10), interval = TimeAmount.milliseconds(100)

    private var readings: [ServerID: [Reading]] = [:]

    /// Adds what a server had.
    mutating func add(_ reading: Reading, of id: ServerID) {
        var kept = readings[id, default: []].filter {
            reading.answeredAt - $0.answeredAt < ZxidTrail.span
        }
        if let last = kept.last, reading.answeredAt - last.answeredAt < ZxidTrail.interval {
            return
        }
        kept.append(reading)
        readings[id] = kept
    }

    /// Forgets the servers that are no members any more.
    mutating func keep(_ ids: Set<ServerID>) {
        readings = readings.filter { ids.contains($0.key) }
    }

    /// Returns how many changes a server lacks; nil if that is unknown.
    func lag(of id: ServerID, behind leader: ServerID) -> Int? {
        guard id != leader else { return 0 }
        guard let last = readings[id]?.last, let oldest = readings[leader]?.first else {
            return nil
        }
        if let lag = lag(of: last, behind: leader, before: last.askedAt) { return lag }
        // A small lag is true also if the leader has answered a moment later.
        let most = last.zxid.lag(behind: oldest.zxid)
        return UpToDate.allows(lag: most) ? most : nil
    }

    /// Whether a server still lacks many changes that the leader made more than a second earlier.
    func isLate(_ id: ServerID, behind leader: ServerID) -> Bool {
        guard id != leader, let last = readings[id]?.last else { return false }
        let catchUp = TimeAmount.milliseconds(Int64(UpToDate.catchUpSeconds * 1000))
        let lag = lag(of: last, behind: leader, before: last.askedAt - catchUp)
        return !UpToDate.allows(lag: lag ?? 0)
    }

    private func lag(of reading: Reading, behind leader: ServerID, before time: NIODeadline) -> Int?
    {
        readings[leader]?.last { $0.answeredAt <= time }.map { reading.zxid.lag(behind: $0.zxid) }
    }
}
