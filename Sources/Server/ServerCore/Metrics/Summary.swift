// Running totals of measurements, with random samples for percentiles where needed. Recording takes
// a few stores; everything else is computed when the values are read.

/// The count, sum, minimum and maximum of some measurements, optionally with samples.
struct Summary {
    /// The most samples, the same as in Apache ZooKeeper.
    static let sampleCountMax = 4096

    private(set) var count: Int64 = 0
    private(set) var sum: Int64 = 0
    private var least: Int64 = .max
    private var most: Int64 = .min
    /// A random sample in which every measurement is equally likely; nil if no samples are kept.
    private var samples: [Int64]?
    /// Whether `mntr` shows percentiles.
    ///
    /// Prometheus always shows the median.
    private let hasPercentiles: Bool
    /// The state of a small random generator that selects the sample to replace.
    private var random: UInt64 = 0x9E37_79B9_7F4A_7C15

    init(hasPercentiles: Bool, keepsSamples: Bool = true) {
        self.hasPercentiles = hasPercentiles
        self.samples = keepsSamples ? [] : nil
    }

    var min: Int64 { count == 0 ? 0 : least }
    var max: Int64 { count == 0 ? 0 : most }

    @inline(__always)
    mutating func record(_ value: Int64) {
        count &+= 1
        sum &+= value
        if value < least { least = value }
        if value > most { most = value }
        if samples != nil { keep(value) }
    }

    private mutating func keep(_ value: Int64) {
        if count <= Summary.sampleCountMax {
            samples?.append(value)
            return
        }
        random ^= random << 13
        random ^= random >> 7
        random ^= random << 17
        let place = random % UInt64(count)
        if place < UInt64(Summary.sampleCountMax) { samples?[Int(place)] = value }
    }

    /// The current values.
    var reading: SummaryReading {
        SummaryReading(
            count: count, sum: sum, min: min, max: max, samples: samples?.sorted(),
            hasPercentiles: hasPercentiles)
    }
}

/// The values of a summary at one moment.
package struct SummaryReading: Equatable, Sendable {
    /// The number of measurements.
    package let count: Int64
    /// The sum of the measurements.
    package let sum: Int64
    /// The minimum; 0 without measurements.
    package let min: Int64
    /// The maximum; 0 without measurements.
    package let max: Int64
    /// The samples, ascending; nil if none are kept.
    let samples: [Int64]?
    /// Whether `mntr` shows percentiles.
    package let hasPercentiles: Bool

    /// The average with one to four decimals.
    package var mean: String { DecimalText.quotient(sum, count) }

    /// Returns the value that this part of all measurements does not exceed, interpolated between
    /// two samples if necessary.
    package func quantile(_ part: Double) -> Double {
        guard let samples, let first = samples.first, let last = samples.last else { return 0 }
        let place = part * Double(samples.count + 1)
        if place < 1 { return Double(first) }
        if place >= Double(samples.count) { return Double(last) }
        let lower = samples[Int(place) - 1], upper = samples[Int(place)]
        return Double(lower) + (place - place.rounded(.down)) * Double(upper - lower)
    }
}

/// Numbers with decimals in the format of Apache ZooKeeper.
enum DecimalText {
    /// Returns a quotient with one to four decimals; 0.0 if `count` is 0.
    static func quotient(_ total: Int64, _ count: Int64) -> String {
        guard count > 0, total >= 0 else { return "0.0" }
        let (whole, rest) = total.quotientAndRemainder(dividingBy: count)
        // The result is exact, without overflow for fewer than 10^14 measurements.
        let (scaled, isTooLarge) = rest.multipliedReportingOverflow(by: 10_000)
        if isTooLarge { return "\(whole).0" }
        let tenThousandths = (scaled + count / 2) / count
        var digits = String(10_000 + tenThousandths % 10_000).dropFirst()
        while digits.utf8.count > 1, digits.hasSuffix("0") { digits.removeLast() }
        return "\(whole + tenThousandths / 10_000).\(digits)"
    }
}
