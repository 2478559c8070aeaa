/// Bounds the writes of this server's clients that are not committed yet.
///
/// No write can pass another in the log or on a link, so a light writer waits for all writes under
/// way. The window is narrow while light writers are active. Otherwise it is wide, because large
/// batches cost less.
struct WriteWindow {
    /// The weight of a write without its bytes.
    static let baseWeight = 2 << 10
    /// The weight that a connection may have under way without waiting for room.
    static let lightWeightMax = 16 << 10
    /// The milliseconds over which the window compares light and heavy writers.
    static let period: Int64 = 250

    private let wide: Int
    private let narrow: Int
    /// The weight of the writes under way, without the first ones of each connection.
    private(set) var weight = 0
    /// The weight that heavy writers of this server have committed lately, and that of all others.
    private var recent = (heavy: 0, others: 0)
    private var periodEnd: Int64 = 0
    /// The time until which other writers count as active.
    private var othersActiveUntil: Int64 = 0
    private var isNarrow = false

    init(_ settings: ShareSettings) {
        wide = settings.wideWindow
        narrow = settings.narrowWindow
    }

    /// Whether a heavy writer may add a write, of any size.
    var hasRoom: Bool { weight < (isNarrow ? narrow : wide) }

    mutating func add(_ more: Int) { weight += more }

    mutating func remove(_ less: Int) { weight -= less }

    /// Records a committed write, also one that came through another server.
    mutating func committed(_ weight: Int, isHeavy: Bool, now: Int64) {
        if now >= periodEnd {
            let halvings = 1 + (now - periodEnd) / WriteWindow.period
            recent = (recent.heavy >> halvings, recent.others >> halvings)
            periodEnd = now + WriteWindow.period
        }
        if isHeavy {
            recent.heavy += weight
        } else {
            recent.others += weight
            othersActiveUntil = now + WriteWindow.period
        }
        // Writers that write about as much as the heavy ones need no protection.
        isNarrow = now < othersActiveUntil && recent.others * 4 < recent.heavy
    }
}
