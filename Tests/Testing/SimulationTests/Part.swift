import Foundation

/// Selects the long tests of this run by the variable `TESTS_PART`.
///
/// The value `all` selects all of them, a value such as `3/10` selects a tenth, and any other value
/// only the first few.
enum Part {
    private static let name = ProcessInfo.processInfo.environment["TESTS_PART"] ?? "quick"

    /// Returns the elements for this run, for `quick` the first `few`.
    static func of<Element>(_ all: some Collection<Element>, few: Int) -> [Element] {
        of(all, few: few, name)
    }

    /// Returns whether this run includes a test that cannot be divided.
    ///
    /// Each such test has its own `number`, which distributes them over the tenths.
    static func has(_ number: Int) -> Bool { !of([number], at: number, few: 0, name).isEmpty }

    static func of<Element>(
        _ all: some Collection<Element>, at start: Int = 0, few: Int, _ part: String
    ) -> [Element] {
        if part == "all" { return Array(all) }
        let numbers = part.split(separator: "/").compactMap { Int($0) }
        guard numbers.count == 2, (1...numbers[1]).contains(numbers[0]) else {
            return Array(all.prefix(few))
        }
        return all.enumerated().filter { ($0.offset + start) % numbers[1] == numbers[0] - 1 }.map(
            \.element)
    }
}
