import AviaryJute
package import AviaryRecords

// Parses the text of a whole membership, and member lines of this form:
//
// `server.N=host:quorum:election[|host:quorum:election…][:role][;[host:]client[;[host:]tlsClient]]`

extension Member {
    /// Parses the value of a `server.N` entry.
    ///
    /// - Throws: the problem, as a clause for an error message.
    package init(id: ServerID, parsing value: String) throws(MembershipProblem) {
        self = try MemberLine(value).member(id)
    }
}

/// Parses the value of one `server.N` entry.
struct MemberLine {
    /// The most addresses of a server in a file that a user has written.
    private static let addressesMax = 32

    private let value: String
    /// Whether the ensemble has already agreed on this line.
    ///
    /// It is then accepted as it is, because rules for users no longer matter.
    private let isAgreed: Bool

    init(_ value: String, isAgreed: Bool = false) {
        self.value = value.trimmed
        self.isAgreed = isAgreed
    }

    func member(_ id: ServerID) throws(MembershipProblem) -> Member {
        // Java ignores empty parts after the last ';'.
        var parts = value[...].pieces(separatedBy: ";")
        while parts.count > 1, parts.last?.isEmpty == true { parts.removeLast() }
        guard parts.count <= 3 else {
            throw MembershipProblem("has more than two ';' in \"\(value)\"")
        }
        var addresses: [Member.Address] = []
        var role: MemberRole?
        for text in parts[0].pieces(separatedBy: "|") {
            let fields = try fields(text)
            guard fields.count == 3 || fields.count == 4 else {
                throw MembershipProblem(
                    "\"\(value)\" must be host:quorumPort:electionPort[:role]"
                        + "[;clientPort[;tlsClientPort]]")
            }
            addresses.append(try address(fields))
            guard fields.count == 4 else { continue }
            let stated = try self.role(fields[3])
            guard role == nil || role == stated else {
                throw MembershipProblem("has addresses of different roles in \"\(value)\"")
            }
            role = stated
        }
        let client = try parts.count > 1 ? clientEndpoint(parts[1]) : nil
        let secureClient = try parts.count > 2 ? clientEndpoint(parts[2]) : nil
        guard isAgreed || addresses.count <= MemberLine.addressesMax,
            var member = Member(
                id: id, addresses: addresses, client: client, role: role ?? .participant)
        else {
            throw MembershipProblem("has more than \(MemberLine.addressesMax) addresses")
        }
        member.secureClient = secureClient
        return member
    }

    private func address(_ fields: [String]) throws(MembershipProblem) -> Member.Address {
        let quorum = try port(fields[1])
        let election = try port(fields[2])
        guard quorum != election else {
            throw MembershipProblem("has the same quorum and election port in \"\(value)\"")
        }
        let host = ByteString(fields[0])
        return Member.Address(
            quorum: Endpoint(host: host, port: quorum),
            election: Endpoint(host: host, port: election))
    }

    private func role(_ text: String) throws(MembershipProblem) -> MemberRole {
        switch text.lowercased() {
        case "participant": return .participant
        case "observer": return .observer
        default:
            throw MembershipProblem(
                "has the role \"\(text)\"; it must be participant or observer")
        }
    }

    private func port(_ text: String) throws(MembershipProblem) -> UInt16 {
        guard let port = UInt16(text), port > 0 || isAgreed else {
            throw MembershipProblem(
                "has the port \"\(text)\" in \"\(value)\"; ports are 1 to 65535")
        }
        return port
    }

    /// Parses `port` or `host:port`.
    ///
    /// Returns nil if the line leaves it out, as in `;;2281`.
    private func clientEndpoint(_ text: Substring) throws(MembershipProblem) -> Endpoint? {
        let fields = try fields(text)
        guard fields != [""] else { return nil }
        guard fields.count <= 2, let last = fields.last else {
            throw MembershipProblem("has the client address \"\(text)\"; it is [host:]port")
        }
        let host = fields.count == 2 ? ByteString(fields[0]) : "0.0.0.0"
        return Endpoint(host: host, port: try port(last))
    }

    /// Splits the text at colons, except inside brackets, which contain an IPv6 address.
    private func fields(_ text: Substring) throws(MembershipProblem) -> [String] {
        let text = String(text).trimmed[...]
        guard text.first == "[" else {
            return text.pieces(separatedBy: ":").map { String($0).trimmed }
        }
        guard let end = text.firstIndex(of: "]") else {
            throw MembershipProblem("opens a '[' that is not closed in \"\(text)\"")
        }
        let host = String(text[text.index(after: text.startIndex)..<end])
        let rest = text[text.index(after: end)...]
        guard rest.isEmpty || rest.first == ":" else {
            throw MembershipProblem("has something between ']' and ':' in \"\(text)\"")
        }
        if rest.isEmpty { return [host] }
        return [host] + rest.dropFirst().pieces(separatedBy: ":").map { String($0).trimmed }
    }
}

/// The problem with the text of a membership.
package struct MembershipProblem: Error, Equatable, Sendable {
    /// A clause that follows the key in an error message.
    package var message: String
    /// The line, counted from 1; nil if it is unknown.
    package var line: Int?
    package init(_ message: String, line: Int? = nil) {
        self.message = message
        self.line = line
    }
}

extension Membership {
    /// Keys for clients that look like keys of members.
    private static let lookalikes: Set<String> = ["server.realm", "server.principal"]

    /// Whether a key of zoo.cfg belongs to the membership.
    package static func isKey(_ key: String) -> Bool {
        (key.hasPrefix("server.") && !lookalikes.contains(key))
            || key.hasPrefix("group") || key.hasPrefix("weight")
    }

    /// Creates a membership from the entries of a file.
    ///
    /// Without a version a user has written the file, and the ids of its servers must be valid.
    /// With a version the ensemble has agreed on it: a server that refused it could not take part.
    ///
    /// - Throws: the first problem, with its line.
    package init(
        version: Int64, entries: [PropertiesFile.Entry]
    ) throws(MembershipProblem) {
        try self.init(version: version, entries: entries, isAgreed: version != 0)
        if version == 0, let refusal = ServerID.refusal(of: members.map(\.id)) {
            throw MembershipProblem(refusal)
        }
    }

    /// Creates a membership without checking the ids of its servers.
    ///
    /// `isAgreed` is passed on to each `MemberLine`.
    init(
        version: Int64, entries: [PropertiesFile.Entry], isAgreed: Bool
    ) throws(MembershipProblem) {
        var members: [ServerID: Member] = [:]
        var groups: [Int64: [ServerID]] = [:]
        var weights: [ServerID: Int64] = [:]
        for entry in entries where Membership.isKey(entry.key) {
            let parts = entry.key.split(
                separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, let number = Int64(parts[1]), number >= 0 else {
                throw MembershipProblem(
                    "\(entry.key) must end in a number, as in \(parts[0]).1", line: entry.line)
            }
            do throws(MembershipProblem) {
                switch parts[0] {
                case "server":
                    let id = ServerID(number)
                    members[id] = try MemberLine(entry.value, isAgreed: isAgreed).member(id)
                case "group": groups[number] = try Membership.ids(entry.value)
                default:
                    guard let weight = Int64(entry.value.trimmed),
                        (0...Int64(Int32.max)).contains(weight)
                    else {
                        throw MembershipProblem("must be a number from 0 to \(Int32.max)")
                    }
                    weights[ServerID(number)] = weight
                }
            } catch {
                throw MembershipProblem("\(entry.key) \(error.message)", line: entry.line)
            }
        }
        self.init(
            version: version, members: Array(members.values), groups: groups, weights: weights,
            isHierarchical: !groups.isEmpty || !weights.isEmpty)
        try checkGroups()
    }

    private static func ids(_ value: String) throws(MembershipProblem) -> [ServerID] {
        var ids: [ServerID] = []
        for part in value.trimmed.split(separator: ":") {
            guard let id = Int64(part) else {
                throw MembershipProblem("must be server ids separated by ':'")
            }
            ids.append(ServerID(id))
        }
        return ids
    }

    private func checkGroups() throws(MembershipProblem) {
        guard isHierarchical else { return }
        for voter in voters {
            let count = groups.values.count { $0.contains(voter) }
            if count == 0 { throw MembershipProblem("server.\(voter) is not in a group") }
            if count > 1 { throw MembershipProblem("server.\(voter) is in multiple groups") }
        }
    }

    /// Parses the text in notifications, NEWLEADER packets and `/zookeeper/config`.
    ///
    /// An unknown key is an error, because it may affect which servers vote and with what weight.
    package init(text: [UInt8]) throws(MembershipProblem) {
        let file = PropertiesFile(String(decoding: text, as: UTF8.self))
        if let stranger = file.entries.first(where: {
            !Membership.isKey($0.key) && $0.key != "version"
        }) {
            throw MembershipProblem(
                "\(stranger.key) is not known in a configuration", line: stranger.line)
        }
        var version: Int64 = 0
        if let entry = file["version"] {
            guard let value = UInt64(entry.value.trimmed, radix: 16) else {
                throw MembershipProblem("version is not a hexadecimal number", line: entry.line)
            }
            version = Int64(bitPattern: value)
        }
        try self.init(version: version, entries: file.entries, isAgreed: true)
    }
}

extension Membership {
    /// Returns the version in such a text, and 0 if it has none.
    ///
    /// A version that cannot be read counts as the highest, so that the text is never taken for an
    /// old one.
    package static func version(in text: [UInt8]) -> Int64 {
        guard let entry = PropertiesFile(String(decoding: text, as: UTF8.self))["version"] else {
            return 0
        }
        return UInt64(entry.value.trimmed, radix: 16).map { Int64(bitPattern: $0) } ?? .max
    }

    /// Parses a configuration that the ensemble has agreed on, or that is proposed to it.
    ///
    /// Votes are counted by its members.
    ///
    /// - Throws: also if none of the members votes.
    package init(governing text: [UInt8]) throws(MembershipProblem) {
        try self.init(text: text)
        guard !voters.isEmpty else { throw MembershipProblem("no server votes") }
    }
}

extension Substring {
    /// Returns the pieces between all separators, including empty ones.
    fileprivate func pieces(separatedBy separator: Unicode.Scalar) -> [Substring] {
        // Splitting by bytes is much faster than by characters, and gives the same result here.
        utf8.split(separator: UInt8(ascii: separator), omittingEmptySubsequences: false)
            .map(Substring.init)
    }
}
