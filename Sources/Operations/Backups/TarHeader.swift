/// The header of a file in a tar, in the format ustar.
package enum TarHeader {
    /// The size to which each file is filled with zeros.
    package static let blockSize = 512
    /// The end of every tar.
    package static let end = [UInt8](repeating: 0, count: 2 * blockSize)

    /// The largest size that eleven octal digits can express.
    private static let octalMax: Int64 = 1 << 33

    /// Returns the header of a file that only its owner may read.
    ///
    /// The name has at most 100 bytes, and no user chooses it. `time` is in seconds since 1970.
    package static func make(name: String, size: Int64, time: Int64) -> [UInt8] {
        precondition(name.utf8.count <= 100)
        var header = [UInt8](repeating: 0, count: blockSize)
        func put(_ text: String, at offset: Int) {
            for (index, byte) in text.utf8.enumerated() { header[offset + index] = byte }
        }
        put(name, at: 0)
        put("0000600", at: 100)
        put("0000000", at: 108)
        put("0000000", at: 116)
        if size < octalMax {
            put(octal(size, digits: 11), at: 124)
        } else {
            // GNU tar, BSD tar and others read a number of this form in any field.
            header[124] = 0x80
            for index in 0..<8 {
                header[135 - index] = UInt8(truncatingIfNeeded: size >> (8 * Int64(index)))
            }
        }
        put(octal(max(0, time), digits: 11), at: 136)
        put("        ", at: 148)
        put("0", at: 156)
        put("ustar\0" + "00", at: 257)
        let sum = header.reduce(0) { $0 + Int64($1) }
        put(octal(sum, digits: 6) + "\0 ", at: 148)
        return header
    }

    /// Returns the zeros after a file of this size.
    package static func padding(after size: Int64) -> [UInt8] {
        let rest = Int(size % Int64(blockSize))
        return [UInt8](repeating: 0, count: rest == 0 ? 0 : blockSize - rest)
    }

    private static func octal(_ number: Int64, digits: Int) -> String {
        let text = String(number, radix: 8)
        return String(repeating: "0", count: max(0, digits - text.count)) + text
    }
}
