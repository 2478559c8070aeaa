/// The syntax of systemd units.
package enum SystemdText {
    /// Returns the line that lets a unit wait for the volumes of these paths, also for those with `nofail`.
    package static func mounts(for paths: [String]) -> String {
        "RequiresMountsFor=" + paths.filter { $0.hasPrefix("/") }.map(quoted).joined(separator: " ")
    }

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
