/// The last entries of a replayed log, bounded in count and in bytes.
struct RecentEntries {
    private let options: RecoveryOptions
    private(set) var all = ArraySlice<LogEntry>()
    private var size = 0

    init(_ options: RecoveryOptions) { self.options = options }

    mutating func append(_ entry: LogEntry) {
        all.append(entry)
        size += entry.bytes.count
        while all.count > options.recentCountMax || size > options.recentSizeMax && all.count > 1 {
            // A slice keeps removed elements until it grows.
            size -= exchange(&all[all.startIndex].bytes, with: []).count
            all.removeFirst()
        }
    }

    mutating func removeAll() { self = RecentEntries(options) }
}
