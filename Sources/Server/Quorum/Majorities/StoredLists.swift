// The text of the file `memberLists`.

import AviaryRecords
import Configuration

/// Member lists on disk: one in each line, such as `server.1 server.2 server.3`, with any groups and weights.
///
/// The file has no addresses, so a copy of a data directory cannot call the ensemble that it was copied from.
enum StoredLists {
    static func text(of lists: [Membership]) -> [UInt8] {
        lists.flatMap { list in
            let rules = list.text.split(separator: "\n").filter {
                $0.hasPrefix("group.") || $0.hasPrefix("weight.")
            }
            let words = list.voters.map { "server.\($0)" } + rules.map(String.init)
            return (words.joined(separator: " ") + "\n").utf8
        }
    }

    /// Returns the lists, with the addresses of `own`; other voters get a wildcard that is never dialed.
    static func lists(in text: [UInt8], own: Membership) throws(MembershipProblem) -> [Membership] {
        var lists: [Membership] = []
        for line in String(decoding: text, as: UTF8.self).split(whereSeparator: \.isNewline) {
            let entries = line.split(separator: " ").map {
                $0.hasPrefix("server.") ? "\($0)=0.0.0.0:1:2" : String($0)
            }
            var list = try Membership(governing: Array(entries.joined(separator: "\n").utf8))
            list.members = list.members.map { own.isVoter($0.id) ? own.member($0.id) ?? $0 : $0 }
            lists.append(list)
        }
        return lists
    }
}
