/// A logical line of a properties file.
///
/// Lines that end in a backslash are joined with the next one, as in Java.
struct PropertiesLine {
    /// The text without spaces at the beginning.
    var content: [Unicode.Scalar]
    /// The number of its first line, counted from 1.
    var number: Int
    /// The range in the text, from the first line to the end of the last.
    var place: Range<Int>

    private static let backslash: Unicode.Scalar = "\\"

    var isComment: Bool { content.first == "#" || content.first == "!" }

    /// Returns all lines except empty ones.
    static func all(in text: [Unicode.Scalar]) -> [PropertiesLine] {
        var lines: [PropertiesLine] = []
        var current: PropertiesLine?
        var start = 0
        var number = 1
        while start < text.count {
            let end = text[start...].firstIndex { $0 == "\n" || $0 == "\r" } ?? text.count
            let part = text[start..<end].drop(while: Blank.contains)
            let isFirst = current == nil
            var line = current ?? PropertiesLine(content: [], number: number, place: start..<end)
            // Clear the variable first: with two references, the content would be copied for each
            // added line.
            current = nil
            line.place = line.place.lowerBound..<end
            let isNote = isFirst && (part.first == "#" || part.first == "!")
            let backslashes = part.reversed().prefix { $0 == backslash }.count
            let isContinued = backslashes % 2 == 1 && !isNote
            line.content += isContinued ? part.dropLast() : part
            if isContinued {
                current = line
            } else if !isFirst || !part.isEmpty {
                lines.append(line)
            }
            let isPair = end + 1 < text.count && text[end] == "\r" && text[end + 1] == "\n"
            start = end + (isPair ? 2 : 1)
            number += 1
        }
        if let current { lines.append(current) }
        return lines
    }

    /// The key and its value.
    var entry: PropertiesFile.Entry {
        var end = 0
        while end < content.count, !isSeparator(content[end]) {
            end += content[end] == PropertiesLine.backslash ? 2 : 1
        }
        end = min(end, content.count)
        var rest = content[end...].drop(while: Blank.contains)
        if rest.first == "=" || rest.first == ":" { rest = rest.dropFirst() }
        return PropertiesFile.Entry(
            key: PropertiesLine.unescape(content[..<end]), value: PropertiesLine.unescape(rest),
            line: number)
    }

    private func isSeparator(_ scalar: Unicode.Scalar) -> Bool {
        scalar == "=" || scalar == ":" || Blank.contains(scalar)
    }

    /// Returns the text with escapes replaced, and without spaces at either end, as in Apache
    /// ZooKeeper.
    private static func unescape(_ escaped: ArraySlice<Unicode.Scalar>) -> String {
        var text = String.UnicodeScalarView()
        var rest = escaped
        while let scalar = rest.popFirst() {
            guard scalar == backslash, let meant = rest.popFirst() else {
                text.append(scalar)
                continue
            }
            switch meant {
            case "n": text.append("\n")
            case "t": text.append("\t")
            case "r": text.append("\r")
            case "f": text.append("\u{c}")
            case "u": if let unicode = unicode(&rest) { text.append(unicode) }
            default: text.append(meant)
            }
        }
        while let last = text.last, Blank.contains(last) { text.removeLast() }
        return String(Substring(text.drop(while: Blank.contains)))
    }

    /// Reads the text after `\u`: four digits, or a pair of escapes for a character beyond 16 bits.
    private static func unicode(_ rest: inout ArraySlice<Unicode.Scalar>) -> Unicode.Scalar? {
        guard let first = unit(rest) else { return nil }
        rest = rest.dropFirst(4)
        if let scalar = Unicode.Scalar(first) { return scalar }
        guard UTF16.isLeadSurrogate(first), rest.starts(with: [backslash, "u"]),
            let second = unit(rest.dropFirst(2)), UTF16.isTrailSurrogate(second)
        else { return "\u{fffd}" }
        rest = rest.dropFirst(6)
        return Unicode.Scalar(0x10000 + (UInt32(first) & 0x3ff) << 10 + UInt32(second) & 0x3ff)
    }

    private static func unit(_ text: ArraySlice<Unicode.Scalar>) -> UInt16? {
        let digits = text.prefix(4)
        guard digits.count == 4, digits.allSatisfy(\.properties.isASCIIHexDigit) else { return nil }
        return UInt16(String(String.UnicodeScalarView(digits)), radix: 16)
    }
}
