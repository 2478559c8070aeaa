// The messages between launcher and host: a line of words, then bytes. Each side refuses a length
// that the other one would never send.

package import Messages

/// A question or an answer.
package struct HostMessage: Equatable {
    /// The words.
    ///
    /// The first one is the command of a question, or the result in an answer.
    package var words: [String]
    /// The bytes of a file.
    package var payload: [UInt8]

    package init(words: [String], payload: [UInt8] = []) {
        self.words = words
        self.payload = payload
    }

    static let payloadSizeMax = 16 << 20
    private static let lineSizeMax = 1 << 16

    /// The message as it is sent.
    package var bytes: [UInt8] {
        let line = ([String(payload.count)] + words.map(HostMessage.escaped)).joined(separator: " ")
        return Array((line + "\n").utf8) + payload
    }

    /// Removes a complete message from the start of the buffer; nil if it is not complete yet.
    package static func take(from buffer: inout [UInt8]) throws(LauncherError) -> HostMessage? {
        guard let end = buffer.firstIndex(of: UInt8(ascii: "\n")) else {
            guard buffer.count <= lineSizeMax else { throw LauncherError("a line is too long") }
            return nil
        }
        let line = String(decoding: buffer[..<end], as: UTF8.self)
        let words = line.split(separator: " ", omittingEmptySubsequences: false).map(String.init)
        guard let first = words.first, let size = Int(first), (0...payloadSizeMax).contains(size)
        else { throw LauncherError("not a message of aviary: \(line.prefix(200))") }
        guard buffer.count - end - 1 >= size else { return nil }
        let payload = Array(buffer[(end + 1)..<(end + 1 + size)])
        buffer.removeFirst(end + 1 + size)
        return HostMessage(words: words.dropFirst().map(unescaped), payload: payload)
    }

    /// Returns the word without spaces, line ends and percent signs; `%` alone is an empty word.
    private static func escaped(_ word: String) -> String {
        if word.isEmpty { return "%" }
        var result = ""
        for scalar in word.unicodeScalars {
            switch scalar {
            case "%": result += "%p"
            case " ": result += "%s"
            case "\n": result += "%n"
            default: result.unicodeScalars.append(scalar)
            }
        }
        return result
    }

    private static func unescaped(_ word: String) -> String {
        if word == "%" { return "" }
        var result = String.UnicodeScalarView()
        var isEscaped = false
        for scalar in word.unicodeScalars {
            if isEscaped {
                result.append(scalar == "p" ? "%" : scalar == "s" ? " " : "\n")
                isEscaped = false
            } else if scalar == "%" {
                isEscaped = true
            } else {
                result.append(scalar)
            }
        }
        return String(result)
    }
}
