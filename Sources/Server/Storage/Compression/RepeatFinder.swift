/// Divides bytes into new ones and copies of earlier ones, for snappy.
///
/// It makes one pass with a single candidate for each place: the last one whose next four bytes
/// have the same hash. A snapshot often repeats nearby data (paths of parents, times, versions), so
/// a longer search would cost much and gain little.
enum RepeatFinder {
    /// Some new bytes, followed by a copy of earlier ones.
    struct Step: Equatable {
        var literalCount: Int
        /// The length of the copy; 0 after the last new bytes.
        var copyLength: Int
        /// The distance back to the beginning of the copied bytes.
        ///
        /// A copy may include bytes that it writes itself.
        var distance: Int
    }

    /// The longest distance of a copy.
    static let distanceMax = 32 << 10
    /// The shortest useful copy; the code for a shorter one takes as much space as its bytes.
    static let copyLengthMin = 4
    private static let hashBits: UInt32 = 15

    static func steps(of bytes: [UInt8]) -> [Step] {
        var steps: [Step] = []
        var lastPlaces = [Int32](repeating: -1, count: 1 << Int(hashBits))
        var literalStart = 0
        var index = 0
        while index + copyLengthMin <= bytes.count {
            let slot = hash(bytes, index)
            let candidate = Int(lastPlaces[slot])
            lastPlaces[slot] = Int32(truncatingIfNeeded: index)
            let length =
                candidate >= 0 && index - candidate <= distanceMax
                ? commonLength(bytes, candidate, index) : 0
            guard length >= copyLengthMin else {
                index += 1
                continue
            }
            steps.append(
                Step(
                    literalCount: index - literalStart, copyLength: length,
                    distance: index - candidate))
            index += length
            literalStart = index
        }
        if literalStart < bytes.count {
            steps.append(
                Step(literalCount: bytes.count - literalStart, copyLength: 0, distance: 0))
        }
        return steps
    }

    private static func hash(_ bytes: [UInt8], _ index: Int) -> Int {
        let word =
            UInt32(bytes[index]) | UInt32(bytes[index + 1]) << 8
            | UInt32(bytes[index + 2]) << 16 | UInt32(bytes[index + 3]) << 24
        return Int((word &* 0x9e37_79b1) >> (32 - hashBits))
    }

    private static func commonLength(_ bytes: [UInt8], _ earlier: Int, _ later: Int) -> Int {
        var length = 0
        while later + length < bytes.count, bytes[earlier + length] == bytes[later + length] {
            length += 1
        }
        return length
    }
}
