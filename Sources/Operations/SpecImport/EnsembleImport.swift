// Makes a spec of an existing ensemble, from its running servers or from their files.

package import AviaryClient
internal import AviaryRecords
import Configuration
package import Messages
package import Specs

/// A spec that describes an existing ensemble, with notes about settings that it cannot express.
package struct EnsembleImport: Equatable, Sendable {
    /// The spec.
    ///
    /// Its runtime is `external`, or `process` for a standalone server.
    package var spec: EnsembleSpec
    /// Notes for the user, one a line.
    package var notes: [Message]
    /// The address that the user has named for each server, by its id.
    package var named: [Int: ServerAddress] = [:]
    /// The servers that have got the client port of another server's zoo.cfg.
    package var guessed: Set<Int> = []

    /// The members with further addresses, of which the spec has only the first.
    var multiHomed: [ServerID] = []

    package init(spec: EnsembleSpec, notes: [Message] = []) {
        self.spec = spec
        self.notes = notes
    }

    /// Returns the servers of a membership.
    ///
    /// `clientPort` finds a client port that the membership does not have.
    ///
    /// - Throws: an error if a client port cannot be found.
    static func servers(
        _ membership: Membership, clientPort: (Member) throws(LauncherError) -> Int
    ) throws(LauncherError) -> [ServerSpec] {
        var servers: [ServerSpec] = []
        for member in membership.members {
            var client = member.client.map { Int($0.port) }
            if client == nil { client = try clientPort(member) }
            let id = Int(member.id.rawValue)
            var server = ServerSpec(
                id: id, host: member.quorum.host.description,
                isObserver: member.role == .observer,
                ports: Ports(
                    client: client ?? 0, quorum: Int(member.quorum.port),
                    election: Int(member.election.port),
                    secureClient: member.secureClient.map { Int($0.port) }),
                arePortsChosen: true,
                group: membership.groups.first { $0.value.contains(member.id) }
                    .map { Int($0.key) },
                weight: membership.weights[member.id].map { Int($0) })
            // This is the usual client address for the host localhost.
            let isUsual = server.host == "localhost" && member.client?.host == "127.0.0.1"
            if let client = member.client, !client.isWildcard, client.host != member.quorum.host,
                !isUsual
            {
                server.clientHost = client.host.description
            }
            servers.append(server)
        }
        return servers
    }

    /// Returns the import, after checking that its text can be read again.
    ///
    /// Commands that only look do without this, because servers accept more than a spec can say.
    ///
    /// - Throws: an error that lists the values that a spec cannot express.
    package func checked() throws(LauncherError) -> EnsembleImport {
        if let id = multiHomed.first {
            throw LauncherError(
                .wrong, "server.\(id) has several addresses, but a spec allows only one")
        }
        let (read, problems) = SpecParser.parse(
            spec.yaml, file: "the import", defaultName: spec.name)
        var result = self
        result.notes += problems.filter { $0.severity == .warning }.map { Message($0.message) }
        guard read == nil else { return result }
        let mistakes = problems.filter { $0.severity == .error }.map { "  \($0.message)" }
        throw LauncherError(
            .wrong,
            "a spec cannot describe this ensemble:\n\(mistakes.joined(separator: "\n"))\n"
                ++ "'\(run: .schema)' prints the format of a spec")
    }
}
