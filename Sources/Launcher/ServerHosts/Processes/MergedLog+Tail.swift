// Reads the last lines of the servers' logs, however long the logs are.

extension MergedLog {
    /// Returns the last lines of all servers together, and the merged log that continues after
    /// them.
    package static func tail(
        _ count: Int, of servers: [ServerFolder], isColoured: Bool
    ) -> (log: MergedLog, lines: [LogLine]) {
        var size: Int64 = 1 << 16
        while true {
            var log = MergedLog(servers, isColoured: isColoured, last: size)
            let cut = log.startsWithinLine
            var lines: [LogLine] = []
            while true {
                let new = log.newLines()
                if new.isEmpty { break }
                lines += new
            }
            // All of the last lines may be from the same server.
            let isEnough = cut.allSatisfy { id in lines.count { $0.id == id } >= count }
            if isEnough { return (log, lines.suffix(count)) }
            size *= 4
        }
    }

    /// Follows the logs, beginning this many bytes before their ends.
    private init(_ servers: [ServerFolder], isColoured: Bool, last size: Int64) {
        self.init(servers, isColoured: isColoured, fromStart: false)
        for (id, end) in offsets where end > size {
            offsets[id] = end - size
            startsWithinLine.insert(id)
        }
        for (id, end) in offsets where !startsWithinLine.contains(id) && end > 0 { offsets[id] = 0 }
    }
}
