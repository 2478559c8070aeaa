// How a server measures the silence of another one.

/// Measures how long a server has been silent beyond what it promised.
///
/// Only time in which this server was awake counts. If its process was stopped or got no processor,
/// messages may wait that it has not read yet, and so may the messages of the others. So a check
/// that comes late counts as much as one that comes on time.
struct SilenceWatch {
    /// The time between two checks, in milliseconds.
    let step: Int64
    /// The silence that earlier checks have counted, in milliseconds.
    private(set) var silence: Int64 = 0
    /// The time up to which silence is counted; later than now while a promise runs.
    private var counted: Int64

    /// Begins to watch a server that has promised a message within `promise` milliseconds.
    init(step: Int64, promise: Int64, now: Int64) {
        self.step = step
        self.counted = now + promise
    }

    /// The time for the next call of `check`.
    var nextCheck: Int64 { counted + step }

    /// Handles a message of the server; returns how long it was overdue.
    ///
    /// `promise`: the time within which the next message comes, in milliseconds; nil if the last
    /// promise still counts.
    mutating func heard(promise: Int64?, now: Int64) -> Int64 {
        defer {
            silence = 0
            counted = promise.map { now + $0 } ?? max(counted, now)
        }
        return silence + min(max(0, now - counted), step)
    }

    /// Counts the silence since the last check, if a check is due.
    mutating func check(now: Int64) {
        guard now >= nextCheck else { return }
        silence += step
        counted = now
    }
}

/// The longest silences that were no failure, in the last five to ten minutes.
///
/// The link or the machine that has caused one will cause more.
struct SilenceHistory {
    private var present: Int64 = 0
    private var previous: Int64 = 0
    private var periodEnd: Int64 = 0

    /// Records a silence that has ended, in milliseconds.
    mutating func add(_ silence: Int64, now: Int64) {
        turn(now)
        present = max(present, silence)
    }

    /// Returns the longest silence, in milliseconds.
    mutating func longest(now: Int64) -> Int64 {
        turn(now)
        return max(present, previous)
    }

    private mutating func turn(_ now: Int64) {
        guard now >= periodEnd else { return }
        previous = now < periodEnd + FailoverTimes.silenceMemory ? present : 0
        present = 0
        periodEnd = now + FailoverTimes.silenceMemory
    }
}
