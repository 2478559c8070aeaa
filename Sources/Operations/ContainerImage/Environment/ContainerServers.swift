// The lists of servers in environment variables. Each image has its own format.

internal import AviaryRecords

/// Converts lists of servers to `server.N` lines.
enum ContainerServers {
    /// A `server.N`, `group.N` or `weight.N` line.
    typealias Line = (key: String, value: String)

    /// Parses `ZOO_SERVERS`, in the format of the official image or of Bitnami's.
    static func lines(
        _ text: String, clientPort: String
    ) throws(ContainerProblems) -> [Line] {
        let words = text.split(whereSeparator: \.isWhitespace)
        guard words.contains(where: { $0.hasPrefix("server.") }) else {
            return try listed(
                text.split { $0.isWhitespace || $0 == "," || $0 == ";" }, clientPort: clientPort)
        }
        var lines: [Line] = []
        for word in words {
            guard let line = pair(word), Membership.isKey(line.key) else {
                throw ContainerProblems(
                    "\(word) is not a server: ZOO_SERVERS is a list of "
                        + "server.ID=HOST:2888:3888;2181, separated by spaces")
            }
            lines.append(line)
        }
        return lines
    }

    /// Parses `host:2888:3888[:observer][::id]`; without an id, the position is the id.
    ///
    /// A single server runs standalone, as in Bitnami's image.
    private static func listed(
        _ words: [Substring], clientPort: String
    ) throws(ContainerProblems) -> [Line] {
        guard words.count > 1 else { return [] }
        var lines: [Line] = []
        for (place, word) in words.enumerated() {
            var address = word[...]
            var id = place + 1
            if let mark = lastDoubleColon(in: word) {
                guard let number = Int(word[mark.upperBound...]) else {
                    throw ContainerProblems(
                        "\(word): after '::' comes the server's id, a number")
                }
                id = number
                address = word[..<mark.lowerBound]
            }
            lines.append(("server.\(id)", "\(address);\(clientPort)"))
        }
        return lines
    }

    /// Returns the position of the `::` before an id.
    ///
    /// Within brackets, `::` is part of an address.
    private static func lastDoubleColon(in word: Substring) -> Range<Substring.Index>? {
        let start = word.lastIndex(of: "]") ?? word.startIndex
        var index = start
        while index < word.endIndex {
            let next = word.index(after: index)
            if word[index] == ":", next < word.endIndex, word[next] == ":" {
                return index..<word.index(after: next)
            }
            index = next
        }
        return nil
    }

    /// Parses `h1:2888:3888;h2:2888:3888`, numbered by position.
    static func numbered(_ text: String, _ kind: String = "server") -> [Line] {
        text.split { $0 == ";" || $0 == "," || $0.isWhitespace }.enumerated().map {
            ("\(kind).\($0 + 1)", String($1))
        }
    }

    /// Splits `KEY=VALUE`; nil for other text.
    static func pair(_ word: some StringProtocol) -> Line? {
        guard let place = word.firstIndex(of: "="), place != word.startIndex else { return nil }
        return (String(word[..<place]), String(word[word.index(after: place)...]))
    }

    /// Returns the number after a prefix; nil if the rest is not a number.
    static func number(of name: String, after prefix: String) -> Int? {
        guard name.hasPrefix(prefix) else { return nil }
        let rest = name.dropFirst(prefix.count)
        guard !rest.isEmpty, rest.utf8.allSatisfy({ (48...57).contains($0) }) else { return nil }
        return Int(rest)
    }
}
