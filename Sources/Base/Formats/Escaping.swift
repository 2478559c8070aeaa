// The one way to escape text. A `Character` is the wrong unit: a quote with a combining accent is
// another character for Swift, but still a quote for every program that reads bytes.

extension StringProtocol {
    /// Returns the text with a replacement for each scalar for which `escape` has one.
    package func escaping(by escape: (Unicode.Scalar) -> String?) -> String {
        var result = ""
        result.reserveCapacity(utf8.count)
        for scalar in unicodeScalars {
            if let text = escape(scalar) {
                result += text
            } else {
                result.unicodeScalars.append(scalar)
            }
        }
        return result
    }

    /// Returns the text with the replacements of a table.
    package func escaping(_ table: [Unicode.Scalar: String]) -> String {
        escaping { table[$0] }
    }
}

extension Unicode.Scalar {
    /// Whether the scalar can end a line, give a terminal an order, or reorder the text around it.
    package var isControl: Bool {
        switch value {
        case ..<0x20, 0x7f...0x9f, 0x2028...0x202e, 0x2066...0x2069: true
        default: false
        }
    }
}
