// CRC-32 with zlib's polynomial, for the digests of znodes.
//
// One step takes eight bytes and needs the state of the step before. So the processor waits most of
// the time. Long data is therefore cut into four lanes, whose steps do not depend on each other. Where
// the processor can, `CChecksum` does most of the work.

internal import CChecksum

/// A CRC-32 in progress.
struct Checksum {
    /// The state before the final complement.
    ///
    /// A znode stores it to continue from there.
    private(set) var state: UInt32
    /// A copy, because each use of a global first checks that it exists.
    private let tables = sharedTables

    init() { self.state = .max }

    /// Continues from a stored state.
    init(continuing state: UInt32) { self.state = state }

    /// The CRC of all bytes so far.
    var value: UInt32 { ~state }

    /// The bytes of one of four lanes.
    fileprivate static let laneLength = 256

    /// The fewest bytes that `crc32_fold` takes.
    private static let foldedMin = 64

    /// Adds `bytes`.
    mutating func update(_ bytes: RawSpan) {
        let folded = bytes.byteCount >= Checksum.foldedMin ? fold(bytes) : 0
        updateByTables(bytes, from: folded)
    }

    /// Adds the bytes from `start` on, without special instructions.
    @inline(__always)
    mutating func updateByTables(_ bytes: RawSpan, from start: Int) {
        let count = bytes.byteCount
        var offset = start
        while count &- offset >= 4 &* Checksum.laneLength {
            updateLanes(bytes, from: offset)
            offset &+= 4 &* Checksum.laneLength
        }
        while count &- offset >= 8 {
            step(Checksum.word(bytes, offset))
            offset &+= 8
        }
        while offset < count {
            // The byte is within bounds, by the condition of the loop.
            let byte = unsafe bytes.unsafeLoadUnaligned(
                fromUncheckedByteOffset: offset, as: UInt8.self)
            state = tables.entry(0, UInt8(truncatingIfNeeded: state) ^ byte) ^ state >> 8
            offset &+= 1
        }
    }

    /// Adds the beginning of `bytes` with the help of a special instruction.
    ///
    /// Returns how many bytes were added: 0 on processors without the instruction.
    private mutating func fold(_ bytes: RawSpan) -> Int {
        let count = bytes.byteCount & ~15
        var folded: (UInt64, UInt64) = (0, 0)
        let state = self.state
        // All `count` bytes are within bounds, and `folded` has the 16 bytes that the call writes.
        let isFolded = unsafe withUnsafeMutableBytes(of: &folded) { target in
            unsafe bytes.withUnsafeBytes { source in
                unsafe crc32_fold(state, source.baseAddress, count, target.baseAddress) != 0
            }
        }
        guard isFolded else { return 0 }
        self.state = 0
        step(UInt64(littleEndian: folded.0))
        step(UInt64(littleEndian: folded.1))
        return count
    }

    /// Adds four lanes, which must be within `bytes`.
    @inline(__always)
    private mutating func updateLanes(_ bytes: RawSpan, from start: Int) {
        var lanes = (
            self, Checksum(continuing: 0), Checksum(continuing: 0), Checksum(continuing: 0)
        )
        for offset in stride(from: start, to: start &+ Checksum.laneLength, by: 8) {
            lanes.0.step(Checksum.word(bytes, offset))
            lanes.1.step(Checksum.word(bytes, offset &+ Checksum.laneLength))
            lanes.2.step(Checksum.word(bytes, offset &+ 2 &* Checksum.laneLength))
            lanes.3.step(Checksum.word(bytes, offset &+ 3 &* Checksum.laneLength))
        }
        // The state is linear: that of the whole is the sum of the lanes, each followed by zeros.
        state = tables.afterLane(lanes.0.state) ^ lanes.1.state
        state = tables.afterLane(state) ^ lanes.2.state
        state = tables.afterLane(state) ^ lanes.3.state
    }

    @inline(__always)
    private static func word(_ bytes: RawSpan, _ offset: Int) -> UInt64 {
        // The caller has checked that eight more bytes are within bounds.
        UInt64(
            littleEndian: unsafe bytes.unsafeLoadUnaligned(
                fromUncheckedByteOffset: offset, as: UInt64.self))
    }

    /// Adds a `long`, big-endian.
    @inline(__always)
    mutating func update(_ value: Int64) { step(UInt64(bitPattern: value.byteSwapped)) }

    /// Adds an `int`, big-endian.
    @inline(__always)
    mutating func update(_ value: Int32) {
        let mixed = state ^ UInt32(bitPattern: value.byteSwapped)
        state =
            tables.entry(3, UInt8(truncatingIfNeeded: mixed))
            ^ tables.entry(2, UInt8(truncatingIfNeeded: mixed >> 8))
            ^ tables.entry(1, UInt8(truncatingIfNeeded: mixed >> 16))
            ^ tables.entry(0, UInt8(truncatingIfNeeded: mixed >> 24))
    }

    /// Adds eight bytes, the first in the low bits.
    @inline(__always)
    private mutating func step(_ word: UInt64) {
        let mixed = word ^ UInt64(state)
        state =
            tables.entry(7, UInt8(truncatingIfNeeded: mixed))
            ^ tables.entry(6, UInt8(truncatingIfNeeded: mixed >> 8))
            ^ tables.entry(5, UInt8(truncatingIfNeeded: mixed >> 16))
            ^ tables.entry(4, UInt8(truncatingIfNeeded: mixed >> 24))
            ^ tables.entry(3, UInt8(truncatingIfNeeded: mixed >> 32))
            ^ tables.entry(2, UInt8(truncatingIfNeeded: mixed >> 40))
            ^ tables.entry(1, UInt8(truncatingIfNeeded: mixed >> 48))
            ^ tables.entry(0, UInt8(truncatingIfNeeded: mixed >> 56))
    }
}

private let sharedTables = ChecksumTables()

/// Tables of 256 entries.
///
/// Table k of the first eight has the effect of a byte that is followed by k zero bytes. The last
/// four have the effect of each byte of a state that is followed by the zeros of a lane.
@safe
private struct ChecksumTables: @unchecked Sendable {  // Written once, before the first read.
    private let entries: UnsafePointer<UInt32>

    init() {
        let table = UnsafeMutablePointer<UInt32>.allocate(capacity: 12 * 256)
        for byte in 0..<256 {
            var value = UInt32(byte)
            for _ in 0..<8 { value = value & 1 == 1 ? 0xedb8_8320 ^ value >> 1 : value >> 1 }
            unsafe table[byte] = value
        }
        for index in 256..<(8 * 256) {
            let previous = unsafe table[index - 256]
            unsafe table[index] = unsafe table[Int(previous & 0xff)] ^ previous >> 8
        }
        for part in 0..<4 {
            for byte in 0..<256 {
                var value = UInt32(byte) << (8 * part)
                for _ in 0..<Checksum.laneLength {
                    value = unsafe table[Int(value & 0xff)] ^ value >> 8
                }
                unsafe table[(8 + part) * 256 + byte] = value
            }
        }
        unsafe entries = UnsafePointer(table)
    }

    /// Returns a state after as many zeros as a lane has bytes.
    @inline(__always)
    func afterLane(_ state: UInt32) -> UInt32 {
        entry(8, UInt8(truncatingIfNeeded: state))
            ^ entry(9, UInt8(truncatingIfNeeded: state >> 8))
            ^ entry(10, UInt8(truncatingIfNeeded: state >> 16))
            ^ entry(11, UInt8(truncatingIfNeeded: state >> 24))
    }

    @inline(__always)
    func entry(_ table: Int, _ byte: UInt8) -> UInt32 {
        // The index is within bounds: all calls are in this file and pass a table from 0 to 11.
        unsafe entries[table &* 256 &+ Int(byte)]
    }
}
