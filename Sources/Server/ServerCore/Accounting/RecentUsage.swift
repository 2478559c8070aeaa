/// What was used in this second and in the two before it.
///
/// The other figures of the accounting fade slowly, so that people can read them. These are 0 three
/// seconds after the use has ended, and decide which user is the heaviest now.
struct RecentUsage: Sendable {
    /// The seconds that have ended.
    private static let endedCount = 2

    private var present = Usage()
    private var last = Usage()
    private var secondLast = Usage()

    mutating func add(_ usage: Usage) { present += usage }

    /// Begins a new second.
    mutating func beginSecond() { (present, last, secondLast) = (Usage(), present, last) }

    /// Returns the use in a second.
    ///
    /// `milliseconds`: the length of this second until now.
    func perSecond(_ milliseconds: Int64) -> Usage {
        var sum = present
        sum += last
        sum += secondLast
        sum *= 1 / (Double(RecentUsage.endedCount) + Double(milliseconds) / 1000)
        return sum
    }
}
