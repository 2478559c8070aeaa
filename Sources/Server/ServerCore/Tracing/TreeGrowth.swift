import AviaryJute
import AviaryRecords

/// Finds the subtree that grows, from one sample for each step of the tree's size.
struct TreeGrowth {
    private static let sampleCount = 16
    /// The most bytes of a path that count.
    private static let pathSizeMax = 512

    /// The lowest size since the last sample.
    private var base = Int.max
    private var samples: [[ArraySlice<UInt8>]] = []
    /// The writes that this server has refused as a leader, and the monotonic time of the last one.
    var refusals: (count: Int64, time: Int64?) = (0, nil)

    /// Returns whether the tree has grown by another `step`.
    mutating func hasGrown(to size: Int, by step: Int) -> Bool {
        base = min(base, size)
        guard size - base >= step else { return false }
        base = size
        return true
    }

    mutating func add(_ path: Path) {
        if samples.count == Self.sampleCount { samples.removeFirst() }
        samples.append(
            Array(path.bytes.prefix(Self.pathSizeMax)).split(separator: UInt8(ascii: "/"))
                .dropLast())
    }

    /// The deepest znode above most of the samples; nil without samples.
    var subtree: Path? {
        guard !samples.isEmpty else { return nil }
        var names: [ArraySlice<UInt8>] = []
        while true {
            let next = samples.filter { $0.count > names.count && $0.starts(with: names) }.map {
                $0[names.count]
            }
            let name = next.first { name in 2 * next.count(where: { $0 == name }) > samples.count }
            guard let name else { break }
            names.append(name)
        }
        return names.isEmpty ? .root : Path(names.flatMap { [UInt8(ascii: "/")] + $0 })
    }
}
