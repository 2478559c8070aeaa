/// Decodes text files in the encodings of common editors.
package enum FileText {
    /// Decodes UTF-8 and UTF-16, with or without a byte-order mark.
    ///
    /// Other bytes are read as ISO 8859-1, as in Java. All lines of the result end in `\n`.
    package static func decode(_ bytes: [UInt8]) -> String {
        if let units = units(of: bytes) {
            return unifyingLineEnds(Array(String(decoding: units, as: UTF16.self).utf8))
        }
        let isMarked = bytes.starts(with: [0xef, 0xbb, 0xbf])
        let content = isMarked ? Array(bytes.dropFirst(3)) : bytes
        guard String(validating: content, as: UTF8.self) == nil else {
            return unifyingLineEnds(content)
        }
        var text = String.UnicodeScalarView()
        for byte in content { text.append(Unicode.Scalar(byte)) }
        return unifyingLineEnds(Array(String(text).utf8))
    }

    /// Returns the text that Java reads if a UTF-8 file is expected to be ISO 8859-1, as zoo.cfg
    /// is.
    package static func misread(_ text: String) -> String {
        var result = String.UnicodeScalarView()
        for byte in text.utf8 { result.append(Unicode.Scalar(byte)) }
        return String(result)
    }

    /// Replaces all line ends by `\n`.
    ///
    /// In a Swift string `\r\n` is a single character, which is not equal to `\n`.
    private static func unifyingLineEnds(_ text: [UInt8]) -> String {
        guard text.contains(UInt8(ascii: "\r")) else {
            return String(decoding: text, as: UTF8.self)
        }
        var result: [UInt8] = []
        result.reserveCapacity(text.count)
        for (index, byte) in text.enumerated() {
            guard byte == UInt8(ascii: "\r") else {
                result.append(byte)
                continue
            }
            let isPair = index + 1 < text.count && text[index + 1] == UInt8(ascii: "\n")
            if !isPair { result.append(UInt8(ascii: "\n")) }
        }
        return String(decoding: result, as: UTF8.self)
    }

    /// Returns the UTF-16 units; nil if the text has another encoding.
    private static func units(of bytes: [UInt8]) -> [UInt16]? {
        let isLittle: Bool
        var rest = bytes[...]
        switch (bytes.first, bytes.dropFirst().first) {
        case (0xff, 0xfe): (isLittle, rest) = (true, bytes.dropFirst(2))
        case (0xfe, 0xff): (isLittle, rest) = (false, bytes.dropFirst(2))
        // Without a byte-order mark: in UTF-16, every second byte of such a file is 0.
        case (let first?, 0) where first > 0: isLittle = true
        case (0, let second?) where second > 0: isLittle = false
        default: return nil
        }
        var units: [UInt16] = []
        units.reserveCapacity(rest.count / 2)
        while let first = rest.popFirst(), let second = rest.popFirst() {
            let (low, high) = isLittle ? (first, second) : (second, first)
            units.append(UInt16(high) << 8 | UInt16(low))
        }
        return units
    }
}
