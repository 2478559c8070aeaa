internal import AviaryRecords

/// A set of zxids that needs little memory, because most of them follow each other.
struct TransactionNumbers {
    /// Ranges without a common or neighbouring number, ascending.
    private var ranges: [ClosedRange<Int64>] = []

    /// Adds a zxid; returns false if the set has it.
    mutating func insert(_ zxid: Zxid) -> Bool {
        let number = zxid.rawValue
        let next = place(after: number)
        let isNeighbourOfNext =
            next < ranges.count && ranges[next].lowerBound == number &+ 1
        guard next > 0, ranges[next - 1].upperBound >= number &- 1 else {
            if isNeighbourOfNext {
                ranges[next] = number...ranges[next].upperBound
            } else {
                ranges.insert(number...number, at: next)
            }
            return true
        }
        let present = ranges[next - 1]
        guard present.upperBound < number else { return false }
        if isNeighbourOfNext {
            ranges[next - 1] = present.lowerBound...ranges[next].upperBound
            ranges.remove(at: next)
        } else {
            ranges[next - 1] = present.lowerBound...number
        }
        return true
    }

    /// Returns the index of the first range that begins after the number.
    private func place(after number: Int64) -> Int {
        if let last = ranges.last, last.lowerBound <= number { return ranges.count }
        var (low, high) = (0, ranges.count)
        while low < high {
            let middle = (low + high) / 2
            if ranges[middle].lowerBound <= number { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
