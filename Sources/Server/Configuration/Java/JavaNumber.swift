/// Numbers in the format of Java's properties (`Integer.getInteger`): decimal, hexadecimal after
/// `0x` or `#`, and octal after a leading 0.
enum JavaNumber {
    /// Returns the value with its number in decimal, or unchanged if it is not a number.
    static func decimal(_ value: String) -> String { decode(value).map(String.init) ?? value }

    /// Returns the number that Java decodes; nil if the text is not a number.
    static func decode(_ text: String) -> Int64? {
        var digits = text[...]
        var sign = ""
        if let first = digits.first, first == "-" || first == "+" {
            sign = String(first)
            digits = digits.dropFirst()
        }
        var radix = 10
        if digits.hasPrefix("0x") || digits.hasPrefix("0X") {
            (radix, digits) = (16, digits.dropFirst(2))
        } else if digits.hasPrefix("#") {
            (radix, digits) = (16, digits.dropFirst())
        } else if digits.hasPrefix("0"), digits.utf8.count > 1 {
            (radix, digits) = (8, digits.dropFirst())
        }
        guard let first = digits.first, first != "-", first != "+" else { return nil }
        return Int64(sign + digits, radix: radix)
    }
}
