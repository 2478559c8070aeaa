// Reads the answers to `srvr` and `mntr`; no other code does this.

package import AviaryRecords

/// The two products whose servers can share an ensemble.
package enum ServerProduct: Equatable, Sendable {
    case aviary
    case apache

    /// The name for people.
    package var name: String {
        switch self {
        case .aviary: "Aviary"
        case .apache: "Apache ZooKeeper"
        }
    }
}

/// The answer of a server to `srvr`, which is always allowed.
package struct ServerSummary {
    var values: [Substring: Substring] = [:]

    /// Reads an answer; without one, every value is nil.
    package init(_ answer: String?) {
        for line in (answer ?? "").split(separator: "\n") {
            guard let colon = line.firstIndex(of: ":") else { continue }
            values[line[..<colon]] = line[line.index(after: colon)...].drop { $0 == " " }
        }
    }

    /// Returns the value of a name, such as `Connections`.
    package subscript(_ name: Substring) -> String? { values[name].map(String.init) }

    /// leader, follower, observer, standalone or read-only; nil if the server serves no clients.
    ///
    /// A server in the mode `forming` serves none.
    package var mode: String? { values["Mode"] == "forming" ? nil : self["Mode"] }
    /// The last transaction that the server has applied.
    package var zxid: Zxid? {
        guard let text = values["Zxid"], text.hasPrefix("0x"),
            let number = UInt64(text.dropFirst(2), radix: 16)
        else { return nil }
        return Zxid(Int64(bitPattern: number))
    }
    /// The version of the program.
    package var version: String? { self["Zookeeper version"] }
    /// The product that the server belongs to; nil without an answer.
    package var product: ServerProduct? {
        version.map { $0.contains("aviary") ? .aviary : .apache }
    }
}

/// The answer of a server to `mntr`, if that word is allowed.
package struct ServerFigures {
    var values: [Substring: Substring] = [:]

    /// Reads an answer; if the word is not allowed, every value is nil.
    package init(_ answer: String?) {
        for line in (answer ?? "").split(separator: "\n") {
            guard let tab = line.firstIndex(of: "\t") else { continue }
            values[line[..<tab]] = line[line.index(after: tab)...]
        }
    }

    /// Returns the value of a name, such as `zk_peer_state`.
    package subscript(_ name: Substring) -> String? { values[name].map(String.init) }

    /// Returns a count; Apache ZooKeeper may write it as 2.0.
    package func count(_ name: Substring) -> Int? {
        values[name].flatMap { Int($0.prefix { $0 != "." }) }
    }

    /// The number of learners that the leader counts as up to date; nil if it does not report it.
    ///
    /// During a change, servers that join or have left are learners without a vote.
    package var syncedLearners: Int? {
        var sum: Int?
        for name in ["zk_synced_followers", "zk_synced_non_voting_followers"] as [Substring] {
            if let count = count(name) { sum = Int.sum(sum, count) }
        }
        return sum
    }

    /// The number of observers that the leader counts as up to date; nil if it does not report it.
    package var syncedObservers: Int? { count("zk_synced_observers") }
}

extension Int {
    /// Adds a number that a server reports to a sum; if the result is too large, returns the
    /// largest integer.
    package static func sum(_ sum: Int?, _ figure: Int) -> Int {
        let (total, isBeyond) = (sum ?? 0).addingReportingOverflow(Swift.max(0, figure))
        return isBeyond ? .max : total
    }
}
