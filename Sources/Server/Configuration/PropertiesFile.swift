/// The entries of a file in the format of Java's properties, such as zoo.cfg.
///
/// Comments begin with `#` or `!`. A key ends at `=`, `:` or a space. An odd number of backslashes
/// at the end of a line joins it with the next line. `\uXXXX` and the usual escapes are supported.
package struct PropertiesFile: Sendable {
    /// A key with its value and its place.
    package struct Entry: Equatable, Sendable {
        package var key: String
        /// The value without spaces at either end, as in Apache ZooKeeper.
        package var value: String
        /// The line, counted from 1; 0 if the entry does not come from a file.
        package var line: Int
        /// The option of the process that contained the entry, such as `-Dzookeeper.tickTime`; nil
        /// if it comes from a file.
        package var option: String?
    }

    /// The entries in the order of the file.
    ///
    /// If a key occurs twice, the last entry counts.
    package private(set) var entries: [Entry] = []

    /// Parses `text`.
    ///
    /// Every text is valid.
    package init(_ text: String) {
        entries = PropertiesLine.all(in: Array(text.unicodeScalars)).filter { !$0.isComment }
            .map(\.entry)
    }

    /// The last entry for `key`; nil if there is none.
    package subscript(_ key: String) -> Entry? { entries.last { $0.key == key } }

    /// Whether a value is a password, so that other users must not read the file.
    package var hasPassword: Bool { entries.contains { $0.key.lowercased().hasSuffix("password") } }

    /// Returns the text, with `***` in place of the values of secret keys, also in comments.
    package static func text(_ text: String, hiding isSecret: (String) -> Bool) -> String {
        let scalars = Array(text.unicodeScalars)
        var result = String.UnicodeScalarView()
        var end = 0
        for var line in PropertiesLine.all(in: scalars) {
            let mark = line.content.prefix { $0 == "#" || $0 == "!" || Blank.contains($0) }
            line.content.removeFirst(mark.count)
            let key = line.entry.key
            guard isSecret(key) else { continue }
            result.append(contentsOf: scalars[end..<line.place.lowerBound])
            result.append(contentsOf: mark)
            result.append(contentsOf: "\(key)=***".unicodeScalars)
            end = line.place.upperBound
        }
        result.append(contentsOf: scalars[end...])
        return String(result)
    }
}
