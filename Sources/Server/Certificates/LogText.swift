/// Prepares text from clients for the log.
package enum LogText {
    private static let lengthMax = 200

    /// Returns one line of printable characters, shortened if necessary.
    package static func short(_ text: String) -> String {
        let letters = text.unicodeScalars.prefix(lengthMax).map { scalar in
            scalar.properties.generalCategory == .control
                || scalar.properties.generalCategory == .lineSeparator
                || scalar.properties.generalCategory == .paragraphSeparator
                || scalar.properties.generalCategory == .format ? "?" : scalar
        }
        var result = String(String.UnicodeScalarView(letters))
        if text.unicodeScalars.count > lengthMax { result += "…" }
        return result
    }
}
