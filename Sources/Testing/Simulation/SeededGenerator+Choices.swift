// Random choices for simulations.

package import AviaryRecords

extension ClosedRange<Int64> {
    /// Returns the delays of a slow link, in microseconds.
    ///
    /// The longest exceed the timeouts of all peers.
    static func slowLink(_ random: inout SeededGenerator) -> ClosedRange<Int64> {
        [5000...50_000, 50_000...400_000, 400_000...2_000_000][random.below(3)]
    }
}

extension SeededGenerator {
    /// Returns a random number in the range, including both ends.
    package mutating func number(_ range: ClosedRange<Int64>) -> Int64 {
        let width = UInt64(bitPattern: range.upperBound &- range.lowerBound)
        if width == UInt64.max { return Int64(bitPattern: next()) }
        return range.lowerBound &+ Int64(bitPattern: next() % (width + 1))
    }

    /// Returns a random number in the range, including both ends.
    package mutating func number(_ range: ClosedRange<Int>) -> Int {
        Int(number(Int64(range.lowerBound)...Int64(range.upperBound)))
    }

    /// Returns a random element; nil if the array is empty.
    package mutating func pick<Element>(_ elements: [Element]) -> Element? {
        elements.isEmpty ? nil : elements[number(0...elements.count - 1)]
    }

    /// Returns an independent generator for a part of the simulation.
    package mutating func fork() -> SeededGenerator { SeededGenerator(seed: next()) }
}
