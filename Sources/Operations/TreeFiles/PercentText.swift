/// Text in which `%` and two hexadecimal digits stand for a byte.
enum PercentText {
    private static let mark = UInt8(ascii: "%")

    /// Returns a byte as `%` and two digits.
    static func escape(_ byte: UInt8) -> String {
        "%" + (byte < 16 ? "0" : "") + String(byte, radix: 16, uppercase: true)
    }

    /// Returns a character as itself, or escaped if it is a control character or a `%`.
    static func text(of scalar: Unicode.Scalar) -> String {
        let isPlain = scalar.value >= 0x20 && scalar.value != 0x7f && scalar != "%"
        return isPlain ? String(scalar) : escape(UInt8(truncatingIfNeeded: scalar.value))
    }

    /// Returns the bytes of a text; nil if a `%` is not followed by two digits.
    static func bytes(of text: some Sequence<UInt8>) -> [UInt8]? {
        var bytes: [UInt8] = []
        var rest = Array(text)[...]
        while let byte = rest.popFirst() {
            guard byte == mark else {
                bytes.append(byte)
                continue
            }
            let digits = String(decoding: rest.prefix(2), as: UTF8.self)
            guard digits.utf8.count == 2, !digits.hasPrefix("+"),
                let value = UInt8(digits, radix: 16)
            else { return nil }
            bytes.append(value)
            rest = rest.dropFirst(2)
        }
        return bytes
    }
}
