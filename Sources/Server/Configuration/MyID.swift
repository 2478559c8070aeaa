package import AviaryRecords

/// The `myid` file, which contains the id of this server.
package enum MyID {
    /// Parses the content of a `myid` file: its first line must be a decimal number.
    ///
    /// Spaces around the number, Windows line ends and a byte-order mark are allowed.
    /// `ServerID.refusal` checks whether the id is compatible with the other settings.
    package static func parse(_ text: String, file: String) throws(ConfigurationProblem) -> ServerID
    {
        // Split by scalars: CR LF is a single Character, which is not equal to "\n".
        let first = text.unicodeScalars.split(
            maxSplits: 1, omittingEmptySubsequences: false,
            whereSeparator: { $0 == "\n" || $0 == "\r" }
        ).first
        let line = first.map { String($0).trimmed } ?? ""
        guard !text.utf8.contains(0) else {
            throw ConfigurationProblem(
                .error,
                "the file is not plain text (perhaps it is UTF-16); write it again, as in "
                    + "'echo 1 > \(file)'", file: file, line: 1)
        }
        guard let number = Int64(line) else {
            throw ConfigurationProblem(
                .error,
                "the first line is \"\(line)\"; it must be the server's id, a number such as 1, "
                    + "alone",
                file: file, line: 1)
        }
        if let refusal = ServerID.refusal(of: [ServerID(number)]) {
            throw ConfigurationProblem(.error, refusal, file: file, line: 1)
        }
        return ServerID(number)
    }
}
