/// The syntax of systemd units.
package enum SystemdText {
    /// Returns a word of a unit in which spaces, quotes and percent signs have no special meaning.
    package static func quoted(_ text: String) -> String {
        var result = ""
        for character in text {
            switch character {
            case "\"", "\\": result += "\\" + String(character)
            case "%": result += "%%"
            default: result.append(character)
            }
        }
        return "\"\(result)\""
    }
}
