import AviaryRecords
import Configuration

// Reported configurations: what servers that look for a leader tell each other about a proposed
// configuration.
//
// The voters of a proposed configuration count for the servers that have it in their logs, and one
// of them may be the only server that can lead. A server without the proposal must know these
// voters, so that it can find them and vote for one. It does not count their votes. A notification
// carries the proposed configuration after the one in force, as comment lines, which Apache
// ZooKeeper's servers skip.

extension PeerContext {
    private static let prefix = "#next "

    /// The text of the configurations for a notification.
    var notedConfiguration: [UInt8] {
        let text = Array(committed.text.utf8)
        guard pendingChange != nil else { return text + passedOnLists }
        let next = lastSeen.text.split(separator: "\n").map { PeerContext.prefix + $0 }
        return text + Array(("\n" + next.joined(separator: "\n")).utf8)
    }

    /// Remembers the proposed configuration that a notification reports.
    ///
    /// One that cannot be read is ignored. It is not in force, its votes are not counted here, and
    /// a server that has it in its log asks for the votes that it needs.
    mutating func hear(_ configuration: [UInt8]) {
        guard settings.reconfigEnabled else { return }
        let lines = configuration.split(separator: UInt8(ascii: "\n")).filter {
            $0.starts(with: PeerContext.prefix.utf8)
        }
        guard !lines.isEmpty else { return }
        let text = lines.map { $0.dropFirst(PeerContext.prefix.utf8.count) }
        guard
            let heard = try? Membership(text: Array(text.joined(separator: [UInt8(ascii: "\n")]))),
            heard.version > max(committed.version, lastSeen.version, reported?.version ?? 0),
            !isFormer(version: heard.version)
        else { return }
        reported = heard
    }

    /// Remembers a server that has the same members as this one, which has `reconfigEnabled=false`.
    ///
    /// While a roll turns that key on or off, only some servers give the members a version. A leader
    /// that refused them could be elected again and again.
    mutating func compare(_ told: Membership?, in text: [UInt8], of server: ServerID) {
        guard !settings.reconfigEnabled, committed.member(server) != nil else { return }
        versionsOfSameMembers[server] = nil
        guard let told, told.hasSameQuorums(as: committed),
            !text.contains(PeerContext.prefix.utf8)
        else { return }
        versionsOfSameMembers[server] = told.version
    }

    /// Returns a member of the configuration in force, else of the proposed or the reported one,
    /// else of another fixed list that counts.
    func member(_ server: ServerID) -> Member? {
        committed.member(server) ?? lastSeen.member(server) ?? reported?.member(server)
            ?? lists.member(server)
    }

    /// All voters of the configuration in force, of the proposed and the reported one, and of
    /// the other fixed lists that count.
    var everyVoter: [ServerID] {
        var voters = Set(committed.voters)
        if pendingChange != nil { voters.formUnion(lastSeen.voters) }
        if let reported, reported.version > max(committed.version, lastSeen.version) {
            voters.formUnion(reported.voters)
        }
        for list in lists.others {
            voters.formUnion(list.voters.filter { lists.outsiders[$0] != nil })
        }
        return voters.sorted()
    }
}
