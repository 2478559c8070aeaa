// The subject of a certificate in the form of the x509 scheme: RFC 2253 as Java writes it, with the
// last part first. Certificates come from outside, so an invalid one gives nil.

/// Subjects of certificates.
package enum DistinguishedName {
    /// Returns the subject of a certificate in DER.
    package static func subject(of certificate: [UInt8]) -> String? {
        names(of: certificate)?.subject
    }

    /// Returns the subject of a certificate in DER, and that of its CA.
    package static func names(of certificate: [UInt8]) -> (subject: String, issuer: String)? {
        var outer = DERReader(certificate[...])
        guard var body = outer.take(0x30)?.reader, var fields = body.take(0x30)?.reader else {
            return nil
        }
        // version [0]?, serial, signature, issuer, validity, subject
        if fields.peek == 0xa0 { _ = fields.take(0xa0) }
        guard fields.take(0x02) != nil, fields.take(0x30) != nil, let issuer = fields.take(0x30),
            fields.take(0x30) != nil, let name = fields.take(0x30)
        else { return nil }
        return text(of: name.reader).map { ($0, text(of: issuer.reader) ?? "") }
    }

    private static func text(of name: DERReader) -> String? {
        var reader = name
        var parts: [String] = []
        while !reader.isAtEnd {
            guard var set = reader.take(0x31)?.reader else { return nil }
            var values: [String] = []
            while !set.isAtEnd {
                guard let value = attribute(set.take(0x30)) else { return nil }
                values.append(value)
            }
            parts.append(values.joined(separator: "+"))
        }
        return parts.reversed().joined(separator: ",")
    }

    private static func attribute(_ element: DERReader.Element?) -> String? {
        guard var pair = element?.reader, let type = pair.take(0x06), let value = pair.takeAny()
        else { return nil }
        let number = objectNumber(type.content)
        if let keyword = keywords[number], let text = string(value) {
            return keyword + "=" + escaped(text)
        }
        return number + "=#" + value.whole.map(hex).joined()
    }

    private static let keywords = [
        "2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET",
        "2.5.4.10": "O", "2.5.4.11": "OU", "0.9.2342.19200300.100.1.25": "DC",
        "0.9.2342.19200300.100.1.1": "UID",
    ]

    /// Decodes the kinds of text that contain ASCII, UTF-8 or UTF-16.
    private static func string(_ value: DERReader.Element) -> String? {
        switch value.tag {
        case 0x0c, 0x12, 0x13, 0x14, 0x16: return String(decoding: value.content, as: UTF8.self)
        case 0x1e:
            let bytes = Array(value.content)
            let units = stride(from: 0, to: bytes.count - 1, by: 2).map {
                UInt16(bytes[$0]) << 8 | UInt16(bytes[$0 + 1])
            }
            return String(decoding: units, as: UTF16.self)
        default: return nil
        }
    }

    private static func escaped(_ text: String) -> String {
        var result = ""
        let scalars = Array(text.unicodeScalars)
        let last = scalars.lastIndex { $0 != " " } ?? -1
        for (place, scalar) in scalars.enumerated() {
            let isEdge =
                scalar == " " && (place > last || scalars[..<place].allSatisfy { $0 == " " })
            // Java escapes more characters than the standard requires.
            if isEdge || ",=+<>#;\"\\".unicodeScalars.contains(scalar) { result += "\\" }
            result.unicodeScalars.append(scalar)
        }
        return result
    }

    private static func objectNumber(_ bytes: ArraySlice<UInt8>) -> String {
        var numbers: [UInt64] = []
        var value: UInt64 = 0
        for byte in bytes {
            value = value << 7 | UInt64(byte & 0x7f)
            guard byte & 0x80 == 0 else { continue }
            if numbers.isEmpty {
                let first = min(value / 40, 2)
                numbers = [first, value - first * 40]
            } else {
                numbers.append(value)
            }
            value = 0
        }
        return numbers.map { String($0) }.joined(separator: ".")
    }

    private static func hex(_ byte: UInt8) -> String {
        (byte < 16 ? "0" : "") + String(byte, radix: 16)
    }
}

/// Reads DER, one element at a time.
package struct DERReader {
    /// An element of DER.
    package struct Element {
        /// The tag, which is the kind of the element.
        package let tag: UInt8
        /// The content, without tag and length.
        package let content: ArraySlice<UInt8>
        /// The whole element, with tag and length.
        package let whole: ArraySlice<UInt8>

        /// A reader for the elements in the content.
        package var reader: DERReader { DERReader(content) }
    }

    private var rest: ArraySlice<UInt8>

    /// Creates a reader for these bytes.
    package init(_ bytes: ArraySlice<UInt8>) { self.rest = bytes }

    /// Whether all elements have been read.
    package var isAtEnd: Bool { rest.isEmpty }
    /// The tag of the next element; nil at the end.
    package var peek: UInt8? { rest.first }

    /// Reads the next element if it has this tag.
    ///
    /// Returns nil if it has not.
    package mutating func take(_ tag: UInt8) -> Element? { peek == tag ? takeAny() : nil }

    /// Reads the next element.
    ///
    /// Returns nil if there is no valid one.
    package mutating func takeAny() -> Element? {
        let start = rest
        guard let tag = rest.popFirst(), tag & 0x1f != 0x1f, let first = rest.popFirst() else {
            return nil
        }
        var length = Int(first)
        if first >= 0x80 {
            let count = Int(first & 0x7f)
            guard count >= 1, count <= 4, rest.count >= count else { return nil }
            length = rest.prefix(count).reduce(0) { $0 << 8 | Int($1) }
            rest = rest.dropFirst(count)
        }
        guard rest.count >= length else { return nil }
        let content = rest.prefix(length)
        rest = rest.dropFirst(length)
        return Element(
            tag: tag, content: content, whole: start.prefix(start.count - rest.count))
    }
}
