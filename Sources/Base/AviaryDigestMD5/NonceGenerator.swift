import Crypto

/// Generates texts that never repeat, and that cannot be predicted without the seed.
package struct NonceGenerator: Sendable {
    private let seed: UInt64
    private var count: UInt64 = 0

    package init(seed: UInt64) { self.seed = seed }

    package mutating func next() -> [UInt8] {
        count &+= 1
        var source = Array("login".utf8)
        for number in [seed, count] {
            for shift in stride(from: 56, through: 0, by: -8) as StrideThrough<UInt64> {
                source.append(UInt8(truncatingIfNeeded: number >> shift))
            }
        }
        return hexadecimal(Array(SHA256.hash(data: source)))
    }
}
