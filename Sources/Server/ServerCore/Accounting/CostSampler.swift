import AviaryRecords

/// Chooses events at random, the more likely the more they cost, and says how many each stands for.
///
/// Think of the costs of all events one after the other on a line. The line is divided into pieces of
/// the same length, and each piece has a point at a random place. The events with a point are chosen.
/// An event whose cost is a hundredth of a piece is chosen once in a hundred times, and then stands for
/// a hundred events. So every sum over the chosen events is right on average. An event that is longer
/// than two pieces is always chosen and stands for itself: a few large ones are counted exactly.
///
/// An event that is not chosen costs a handful of instructions. The pieces get longer when there are
/// more events, so that the work for the chosen ones stays small.
struct CostSampler {
    /// The milliseconds after which the length of the pieces is chosen anew.
    static let interval: Int64 = 100
    /// After so many chosen events in one interval, the pieces get four times as long.
    private static let choicesMax = 32

    private var random: SeededGenerator
    /// The cost up to the next point; negative as soon as an event has passed it.
    private var left: Int64 = 0
    /// The length of the piece with the next point.
    private var piece: Int64 = 1
    /// The part of that piece behind its point.
    private var rest: Int64 = 1
    /// The sum of all that `left` has got in this interval.
    private var granted: Int64 = 0
    /// The events of this interval.
    private var eventCount: Int64 = 0
    /// Those of them that were chosen since the pieces got longer: for a point, or for their length.
    private var pointCount = 0
    private var longCount = 0
    /// The end of this interval, in monotonic milliseconds.
    private(set) var end: Int64

    /// Creates a sampler that chooses every event in the first interval, until there are many.
    init(seed: UInt64, now: Int64) {
        random = SeededGenerator(seed: seed)
        end = now + CostSampler.interval
    }

    /// Counts an event, and returns whether it is chosen.
    ///
    /// If so, the caller must call `weight(of:)`.
    @inline(__always)
    mutating func isChosen(_ cost: Int64) -> Bool {
        eventCount &+= 1
        left &-= cost
        return left < 0
    }

    /// Returns how many events the chosen one stands for.
    mutating func weight(of cost: Int64) -> Double {
        guard cost < 2 * piece else {
            // Such an event takes no place on the line.
            grant(cost)
            longCount += 1
            if longCount == CostSampler.choicesMax {
                longCount = 0
                piece *= 4
                grant(placePoint() - left)
            }
            return 1
        }
        var weight = 0.0
        while left < 0 {
            weight += Double(piece) / Double(cost)
            pointCount += 1
            // Only the next piece may be longer: in this one it is known where the point was.
            if pointCount == CostSampler.choicesMax {
                pointCount = 0
                piece *= 4
            }
            let end = rest
            grant(end + placePoint())
        }
        return weight
    }

    private mutating func grant(_ cost: Int64) {
        left += cost
        granted += cost
    }

    /// Places the point of a new piece, and returns its distance from the beginning of the piece.
    private mutating func placePoint() -> Int64 {
        let place = Int64(random.below(Int(piece)))
        rest = piece - place
        return place
    }

    /// Begins a new interval.
    ///
    /// In a second, 50 events are chosen, or one of 64 if that is more, but not over 300.
    mutating func beginInterval(now: Int64) {
        let milliseconds = max(1, now - end + CostSampler.interval)
        let wanted = min(milliseconds * 3 / 10, max(milliseconds / 20, eventCount / 64))
        let cost = granted - left
        piece = min(max(1, cost / max(1, wanted)), 1 << 40)
        left = placePoint()
        granted = left
        eventCount = 0
        pointCount = 0
        longCount = 0
        end = now + CostSampler.interval
    }
}
