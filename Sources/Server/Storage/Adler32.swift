internal import CChecksum

/// The checksum of log records and snapshots, as in zlib.
///
/// It has two sums modulo 65521. The remainders are taken only when the sums could overflow, which
/// is after 5552 bytes.
package struct Adler32: Sendable {
    private static let modulus: UInt32 = 65521
    /// The largest n for which 255 n (n + 1) / 2 + (n + 1) (65521 - 1) is below 2^32.
    private static let blockSize = 5552

    private var low: UInt32 = 1
    private var high: UInt32 = 0

    /// Makes the checksum of no bytes, which is 1.
    package init() {}

    /// The checksum of the bytes so far.
    package var value: UInt32 { high << 16 | low }

    /// The checksum as a `long`, as logs and snapshots store it.
    package var long: Int64 { Int64(value) }

    /// Adds the next bytes.
    package mutating func update(_ bytes: RawSpan) { add(bytes, isPortable: false) }

    /// Adds the next bytes as processors other than x86 do, so that tests on x86 run that code too.
    package mutating func updatePortably(_ bytes: RawSpan) { add(bytes, isPortable: true) }

    @inline(__always)
    private mutating func add(_ bytes: RawSpan, isPortable: Bool) {
        var low = self.low
        var high = self.high
        unsafe bytes.withUnsafeBytes { buffer in
            var start = 0
            while start < buffer.count {
                let end = min(start &+ Self.blockSize, buffer.count)
                // The range from start to end is within the buffer. `blockSize` prevents an
                // overflow.
                let groups = (end &- start) / 16
                let sums = unsafe Self.sums(
                    UnsafeRawBufferPointer(rebasing: buffer[start...]), groups,
                    isPortable: isPortable)
                start &+= 16 &* groups
                high &+= 16 &* (UInt32(truncatingIfNeeded: groups) &* low &+ sums.before)
                high &+= sums.weighted
                low &+= sums.bytes
                while start < end {
                    low &+= UInt32(truncatingIfNeeded: unsafe buffer[start])
                    high &+= low
                    start &+= 1
                }
                low %= Self.modulus
                high %= Self.modulus
            }
        }
        self.low = low
        self.high = high
    }

    /// Returns the checksum of `bytes` alone.
    package static func checksum(_ bytes: RawSpan) -> UInt32 {
        var sum = Adler32()
        sum.update(bytes)
        return sum.value
    }
}

extension Adler32 {
    @unsafe @inline(__always)
    private static func sums(
        _ bytes: UnsafeRawBufferPointer, _ groups: Int, isPortable: Bool
    ) -> Sums {
        #if arch(x86_64)
            if !isPortable {
                // The caller has checked that there are so many groups.
                let sums = unsafe adler32_sums(bytes.baseAddress, groups)
                return (sums.bytes, sums.before, sums.weighted)
            }
        #endif
        return unsafe portableSums(bytes, groups)
    }

    private typealias Sums = (bytes: UInt32, before: UInt32, weighted: UInt32)

    /// How often each of sixteen bytes counts in the second sum.
    private static let weights = SIMD16<UInt32>(
        16, 15, 14, 13, 12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1)

    @unsafe
    private static func portableSums(_ bytes: UnsafeRawBufferPointer, _ groups: Int) -> Sums {
        // The sums of every sixteenth byte, and the totals of these sums before each group.
        var lanes = SIMD16<UInt32>()
        var before = SIMD16<UInt32>()
        for group in 0..<groups {
            before &+= lanes
            lanes &+= SIMD16(
                truncatingIfNeeded: unsafe bytes.loadUnaligned(
                    fromByteOffset: 16 &* group, as: SIMD16<UInt8>.self))
        }
        return (lanes.wrappedSum(), before.wrappedSum(), (lanes &* weights).wrappedSum())
    }
}
