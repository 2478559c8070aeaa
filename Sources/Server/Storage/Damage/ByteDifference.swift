// Which byte is wrong, if the checksum of the right bytes is known.
//
// Adler-32 has two sums. The first is that of all bytes, so it tells by how much the wrong byte differs.
// In the second, each byte counts as often as bytes follow it, so it tells the place. Both are modulo
// 65521, so a longer text has several such places.

/// One wrong byte among many.
struct ByteDifference: Equatable {
    /// The distance between two places that the checksum cannot tell apart.
    static let period: Int64 = 65521

    /// The last place that is possible; the others are each `period` bytes before the next one.
    let last: Int64
    /// How much larger the wrong byte is than the right one.
    let excess: Int

    /// Explains the difference between two checksums by one wrong byte; nil if that is impossible.
    ///
    /// `count` is the number of bytes.
    init?(from right: UInt32, to wrong: UInt32, count: Int64) {
        let modulus = ByteDifference.period
        func difference(_ shift: UInt32) -> Int64 {
            let (wrong, right) = (Int64(wrong >> shift & 0xffff), Int64(right >> shift & 0xffff))
            return (wrong - right + modulus) % modulus
        }
        let sum = difference(0)
        guard sum != 0, sum < 256 || sum > modulus - 256 else { return nil }
        excess = Int(sum < 256 ? sum : sum - modulus)
        let following = difference(16) * ByteDifference.inverse(of: sum) % modulus
        last = count - (following == 0 ? modulus : following)
        guard last >= 0 else { return nil }
    }

    /// Whether the byte at a possible place can be the wrong one.
    func isPossible(_ byte: UInt8) -> Bool { (0...255).contains(Int(byte) - excess) }

    /// Returns the number whose product with `number` has the remainder 1.
    private static func inverse(of number: Int64) -> Int64 {
        var (result, power, exponent) = (1 as Int64, number, period - 2)
        while exponent > 0 {
            if exponent & 1 == 1 { result = result * power % period }
            power = power * power % period
            exponent >>= 1
        }
        return result
    }
}
