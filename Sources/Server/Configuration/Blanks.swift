// Spaces and similar characters as users type, copy and save them.

extension String {
    /// The text without a byte-order mark, which some editors put at the beginning.
    var withoutMark: String {
        unicodeScalars.first == "\u{feff}" ? String(unicodeScalars.dropFirst()) : self
    }

    /// The text without spaces at either end.
    ///
    /// This includes the no-break spaces in text from web pages, and the byte-order mark that some
    /// editors add.
    var trimmed: String {
        var scalars = Substring(self).unicodeScalars
        func isBlank(_ scalar: Unicode.Scalar) -> Bool {
            switch scalar {
            case " ", "\t", "\r", "\n", "\u{c}", "\u{a0}", "\u{202f}", "\u{feff}": true
            default: false
            }
        }
        while let first = scalars.first, isBlank(first) { scalars.removeFirst() }
        while let last = scalars.last, isBlank(last) { scalars.removeLast() }
        return String(Substring(scalars))
    }
}
