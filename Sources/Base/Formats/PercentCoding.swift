/// Text in which `%` and two hexadecimal digits stand for a byte.
package enum PercentCoding {
    /// Returns a byte as `%` and two digits.
    package static func escape(_ byte: UInt8) -> String {
        "%" + (byte < 16 ? "0" : "") + String(byte, radix: 16, uppercase: true)
    }

    /// Returns a character as itself, or escaped if it is a control character or a `%`.
    package static func escapeControl(_ scalar: Unicode.Scalar) -> String {
        let isPlain = scalar.value >= 0x20 && scalar.value != 0x7f && scalar != "%"
        return isPlain ? String(scalar) : escape(UInt8(truncatingIfNeeded: scalar.value))
    }

    /// Escapes every byte but the letters and digits of ASCII, and the characters in `kept`.
    package static func encode(_ text: String, keeping kept: String = "") -> String {
        text.utf8.map { byte in
            let character = Character(Unicode.Scalar(byte))
            let isPlain = character.isLetter || character.isNumber || kept.contains(character)
            return character.isASCII && isPlain ? String(character) : escape(byte)
        }.joined()
    }

    /// Returns the bytes of a text; nil if a `%` is not followed by two digits.
    package static func decode(_ text: some Sequence<UInt8>) -> [UInt8]? {
        let (bytes, isValid) = read(text)
        return isValid ? bytes : nil
    }

    /// Decodes a part of an address; a `%` without two digits stands for itself.
    package static func decodeLeniently(_ text: some StringProtocol) -> String {
        String(decoding: read(text.utf8).bytes, as: UTF8.self)
    }

    private static func read(_ text: some Sequence<UInt8>) -> (bytes: [UInt8], isValid: Bool) {
        var bytes: [UInt8] = []
        var isValid = true
        var rest = Array(text)[...]
        while var byte = rest.popFirst() {
            if byte == UInt8(ascii: "%") {
                let digits = rest.prefix(2).compactMap {
                    Character(Unicode.Scalar($0)).hexDigitValue
                }
                if digits.count == 2 {
                    byte = UInt8(digits[0] << 4 | digits[1])
                    rest = rest.dropFirst(2)
                } else {
                    isValid = false
                }
            }
            bytes.append(byte)
        }
        return (bytes, isValid)
    }
}
