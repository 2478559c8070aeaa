/// The fields of a DIGEST-MD5 message: `key=value` separated by commas, with or without quotes.
package struct DigestMD5Directives {
    private var values: [String: [UInt8]] = [:]

    /// Parses a message.
    ///
    /// Returns nil if it has another form or repeats a key.
    package init?(_ text: [UInt8]) {
        var rest = text[...]
        while !rest.isEmpty {
            rest = rest.drop { DigestMD5Directives.isBlank($0) || $0 == UInt8(ascii: ",") }
            guard !rest.isEmpty else { break }
            guard let equals = rest.firstIndex(of: UInt8(ascii: "=")) else { return nil }
            let key = String(decoding: rest[..<equals], as: UTF8.self).lowercased()
            rest = rest[(equals + 1)...]
            guard let value = DigestMD5Directives.value(&rest), values[key] == nil else {
                return nil
            }
            values[key] = value
        }
    }

    package subscript(_ key: String) -> [UInt8]? { values[key] }

    /// Whether texts are UTF-8 (true) or ISO 8859-1 (false); nil if the client names another
    /// charset.
    package var isUTF8: Bool? {
        guard let charset = values["charset"] else { return false }
        return charset == Array("utf-8".utf8) ? true : nil
    }

    /// Returns the value of a key as text.
    package func text(_ key: String, isUTF8: Bool) -> String? {
        guard let bytes = values[key] else { return nil }
        if isUTF8 { return String(validating: bytes, as: UTF8.self) }
        var text = String.UnicodeScalarView()
        text.append(contentsOf: bytes.map { Unicode.Scalar($0) })
        return String(text)
    }

    private static func isBlank(_ byte: UInt8) -> Bool {
        byte == 0x20 || byte == 0x09 || byte == 0x0d || byte == 0x0a
    }

    private static func value(_ rest: inout ArraySlice<UInt8>) -> [UInt8]? {
        let comma = UInt8(ascii: ","), quote = UInt8(ascii: "\"")
        guard rest.first == quote else {
            let value = rest.prefix { $0 != comma && !isBlank($0) }
            rest = rest[value.endIndex...].drop(while: isBlank)
            return rest.first.map { $0 == comma } ?? true ? Array(value) : nil
        }
        rest = rest.dropFirst()
        var value: [UInt8] = []
        while let byte = rest.popFirst() {
            if byte == quote {
                rest = rest.drop(while: isBlank)
                return rest.first.map { $0 == comma } ?? true ? value : nil
            }
            if byte == UInt8(ascii: "\\") {
                guard let escaped = rest.popFirst() else { return nil }
                value.append(escaped)
            } else {
                value.append(byte)
            }
        }
        return nil
    }
}
