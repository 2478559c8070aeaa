internal import AviaryJute

/// The part of a file that is not what was written.
package struct DamagedBytes: Equatable, Sendable {
    /// At least one of these bytes is wrong, and none before or after them.
    package let range: Range<Int64>
    /// If a single byte is wrong, it is one of these.
    package private(set) var places: [Int64] = []

    /// Names the one byte that is wrong.
    static func one(_ offset: Int64) -> DamagedBytes {
        DamagedBytes(range: offset..<offset + 1, places: [offset])
    }

    /// The first place to look at.
    package var first: Int64 { places.first ?? range.lowerBound }

    /// The place as sentences without their end.
    package var account: String {
        guard range.count > 1 else { return "Only the byte at this offset is wrong" }
        let account =
            "The damage is between the offsets \(range.lowerBound) and \(range.upperBound)"
        guard let first = places.first else { return account }
        let more = places.dropFirst().prefix(3).map { ", \($0)" }.joined()
        let rest = places.count > 4 ? " or one of \(places.count - 4) others" : ""
        return account + ". If a single byte is wrong, it is that at \(first)\(more)\(rest)"
    }

    /// Returns the checksum of a part of a file.
    static func checksum(
        of range: Range<Int64>, in file: any FileHandle
    ) throws(StorageError) -> UInt32 {
        var sum = Adler32()
        var offset = range.lowerBound
        while offset < range.upperBound {
            let piece = try file.read(
                at: offset, count: Int(min(4 << 20, range.upperBound - offset)))
            if piece.isEmpty { break }
            sum.update(piece.rawSpan)
            offset += Int64(piece.count)
        }
        return sum.value
    }

    /// Finds the wrong bytes in a part of a file, from its right checksum and its present one.
    static func find(
        in range: Range<Int64>, of file: any FileHandle, checksum: UInt32, found: UInt32
    ) throws(StorageError) -> DamagedBytes {
        let difference = ByteDifference(
            from: checksum, to: found, count: range.upperBound - range.lowerBound)
        var result = DamagedBytes(range: range)
        guard let difference else { return result }
        var place = range.lowerBound + difference.last
        while place >= range.lowerBound {
            if let byte = try file.read(at: place, count: 1).first, difference.isPossible(byte) {
                result.places.insert(place, at: 0)
            }
            place -= ByteDifference.period
        }
        return result
    }

    /// Finds the wrong byte in a number that should have another value; nil unless it is only one.
    static func find(in number: Int64, insteadOf right: Int64, at offset: Int64) -> DamagedBytes? {
        let wrong = (0..<8).filter { (number ^ right) >> (56 - 8 * $0) & 0xff != 0 }
        return wrong.count == 1 ? .one(offset + Int64(wrong[0])) : nil
    }
}
