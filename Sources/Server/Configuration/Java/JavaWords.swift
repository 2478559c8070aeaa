import Formats

/// The two forms in which a JVM takes options besides its command line, as java(1) describes them.
package enum JavaWords {
    /// Cuts the value of a variable such as `JAVA_TOOL_OPTIONS` into options.
    ///
    /// Single and double quotes protect white space. A quote without a partner is a normal character.
    package static func inVariable(_ text: String) -> [String] {
        var words: [String] = []
        var word = String.UnicodeScalarView()
        var rest = text.unicodeScalars[...]
        while let scalar = rest.popFirst() {
            if scalar == "'" || scalar == "\"", let end = rest.firstIndex(of: scalar) {
                word.append(contentsOf: rest[..<end])
                rest = rest[end...].dropFirst()
            } else if Blank.contains(scalar) {
                words.append(String(word))
                word.removeAll()
            } else {
                word.append(scalar)
            }
        }
        return (words + [String(word)]).filter { !$0.isEmpty }
    }

    /// Returns the value of a variable with these options.
    package static func variable(of words: [String]) -> String {
        words.map { word in
            let isPlain = !word.unicodeScalars.contains {
                Blank.contains($0) || $0 == "'" || $0 == "\""
            }
            return isPlain ? word : "'" + word.escaping(["'": "'\"'\"'"]) + "'"
        }.joined(separator: " ")
    }

    /// Cuts the text of an `@file` into options.
    ///
    /// It can have comments. Inside quotes it can have escapes, and lines that continue.
    package static func inFile(_ text: String) -> [String] {
        let escapes: [Unicode.Scalar: Unicode.Scalar] = [
            "n": "\n", "r": "\r", "t": "\t", "f": "\u{C}",
        ]
        var words: [String] = []
        var word = String.UnicodeScalarView()
        var quote: Unicode.Scalar?
        var rest = text.unicodeScalars[...]
        while let scalar = rest.popFirst() {
            if scalar == "\n" || scalar == "\r" || quote == nil && Blank.contains(scalar) {
                words.append(String(word))
                word.removeAll()
                quote = nil
            } else if scalar == quote {
                quote = nil
            } else if quote == nil, scalar == "'" || scalar == "\"" {
                quote = scalar
            } else if quote == nil, scalar == "#" {
                word.removeAll()
                rest = rest.drop { $0 != "\n" && $0 != "\r" }
            } else if quote != nil, scalar == "\\", let next = rest.popFirst() {
                if next == "\n" || next == "\r" {
                    rest = rest.drop { Blank.contains($0) }
                } else {
                    word.append(escapes[next] ?? next)
                }
            } else {
                word.append(scalar)
            }
        }
        return (words + [String(word)]).filter { !$0.isEmpty }
    }
}
