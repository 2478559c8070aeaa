extension PropertiesFile.Entry {
    /// The entry with its value escaped for a file that Java can read too: backslashes are doubled,
    /// and characters outside ASCII become `\uXXXX`.
    package var escaped: PropertiesFile.Entry {
        var text = ""
        for unit in value.utf16 {
            switch unit {
            case 0x5c: text += "\\\\"
            case 0x20...0x7e: text.unicodeScalars.append(Unicode.Scalar(UInt8(unit)))
            default:
                let digits = String(unit, radix: 16)
                text += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
            }
        }
        var entry = self
        entry.value = text
        return entry
    }
}
