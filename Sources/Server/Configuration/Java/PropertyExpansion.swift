/// Replaces `${name}` in a value by a property of the process (`-Dname=…`), as in Java's own files.
enum PropertyExpansion {
    /// The error for a property that the process does not have.
    struct Unknown: Error {
        var name: String
    }

    /// Returns the value with its properties replaced.
    ///
    /// `${/}` becomes a slash, and `${{…}}` stays the same.
    static func expand(
        _ value: String, _ properties: [String: String]
    ) throws(Unknown) -> (text: String, used: Set<String>) {
        var result = ""
        var used: Set<String> = []
        var rest = value[...]
        while let start = rest.range(of: "${") {
            let name = rest[start.upperBound...]
            let isDouble = name.first == "{"
            guard let end = name.range(of: isDouble ? "}}" : "}") else { break }
            result += rest[..<start.lowerBound]
            if isDouble {
                result += rest[start.lowerBound..<end.upperBound]
            } else if name[..<end.lowerBound] == "/" {
                result += "/"
            } else {
                let key = String(name[..<end.lowerBound])
                guard let text = properties[key] else { throw Unknown(name: key) }
                result += text
                used.insert(key)
            }
            rest = rest[end.upperBound...]
        }
        return (result + rest, used)
    }
}

extension Substring {
    /// Returns the first place of `text`.
    fileprivate func range(of text: String) -> Range<Index>? {
        var start = startIndex
        while start < endIndex {
            if self[start...].hasPrefix(text) { return start..<index(start, offsetBy: text.count) }
            start = index(after: start)
        }
        return nil
    }
}
