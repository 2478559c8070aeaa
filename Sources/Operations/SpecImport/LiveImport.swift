// Makes specs from running ensembles. In a static configuration, each server shows its own file: its
// own line may have a wildcard, and no line needs a client port. So all named servers are asked.

internal import AviaryClient
internal import AviaryJute
internal import AviaryRecords
import Configuration
import EnsemblePlan
import Formats
import Messages
internal import ServerProbes
internal import Specs

/// The answer of one running server.
private struct LiveServer: Sendable {
    /// The address that the user has named.
    var address: ServerAddress
    /// The members that the server shows; empty if it stands alone.
    var members: Membership
    /// The lowest byte of the server's id, with which the ids of its sessions begin.
    var idByte: UInt8
    /// Whether it is Apache's leader, and only its znode has told the members, which can be old.
    var isDoubtful = false
    /// The epoch of its last transaction; nil if it does not tell.
    var epoch: Epoch?
}

extension EnsembleImport {
    /// Makes a spec of the ensemble that serves clients at `places`, as in `host:port,host:port`.
    ///
    /// `authentication` is the `user:password` of a user who may read the configuration. It is
    /// needed if not all users may.
    package static func live(
        _ places: String, name: String, authentication: String?
    ) async throws -> EnsembleImport {
        let addresses: ConnectString
        do throws(ZooKeeperError) { addresses = try ConnectString(places) } catch {
            throw LauncherError(.misused, error.message)
        }
        guard addresses.service == nil else {
            throw LauncherError(
                .misused,
                "each server must be asked, so name them instead of dns-srv://: "
                    + "HOST:PORT,HOST:PORT")
        }
        var found = corrected(try await answers(addresses, authentication))
        var membership = try agreed(found)
        for place in membership.members.indices where membership.members[place].quorum.isWildcard {
            resolve(&membership.members[place], found)
        }
        let (others, quiet) = await neighbors(
            of: found, in: membership, besides: addresses.servers)
        found += others
        let silent = addresses.servers.filter { address in
            !found.contains { $0.address == address }
        }
        let unknown = membership.members.filter { member in
            member.client == nil && !found.contains { $0.idByte == member.id.lowestByte }
        }
        let servers = try servers(membership) { member throws(LauncherError) in
            if let own = found.first(where: { $0.idByte == member.id.lowestByte }) {
                return own.address.port
            }
            // A server that does not answer has one of the addresses that do not answer.
            let near = silent.filter { $0.host == member.quorum.host.description }
            if near.count == 1 { return near[0].port }
            if silent.count == 1, unknown.count == 1 { return silent[0].port }
            let unknownPort =
                "the configuration does not have the client port of server \(member.id), and "
            // With all addresses in use by other servers, it does not help to wait for this one.
            let canAnswer =
                !silent.isEmpty || quiet.contains { $0.host == member.quorum.host.description }
            throw LauncherError(
                canAnswer ? .unanswered : .wrong,
                unknownPort
                    + (canAnswer
                        ? "that server does not answer at any named address. Start it, and name "
                        : "no named address is that server's. Name ")
                    + "the client ports of all servers: HOST:PORT,HOST:PORT")
        }
        let spec = EnsembleSpec(name: name, runtime: .external, config: [], servers: servers)
        var result = EnsembleImport(spec: spec)
        result.multiHomed = membership.members.filter { !$0.further.isEmpty }.map(\.id)
        if found.count == 1, found[0].isDoubtful, membership.members.count > 1 {
            result.notes.append(
                "only the leader at \(found[0].address) has told the members, and Apache ZooKeeper's "
                    ++ "leader can show old ones. If a server.N line was ever changed, name a follower too"
            )
        }
        for member in membership.members {
            let own = found.filter { $0.idByte == member.id.lowestByte }
            if own.count == 1 { result.named[member.id.number] = own[0].address }
        }
        // The only server that does not answer has the only address without an answer.
        let unnamed = membership.members.filter { result.named[$0.id.number] == nil }
        if unnamed.count == 1, silent.count == 1 { result.named[unnamed[0].id.number] = silent[0] }
        return result
    }

    /// Replaces the members that Apache's leader shows in its znode, if they have no version.
    ///
    /// Its answer to `conf` counts first, and then what a follower in its epoch shows.
    private static func corrected(_ servers: [LiveServer]) -> [LiveServer] {
        guard servers.contains(where: { $0.members.version == 0 }) else { return servers }
        var found = servers
        let places = found.map { ProbeAddress(host: $0.address.host, port: $0.address.port) }
        for (index, summary) in ProbeAddress.summaries(places).enumerated() {
            found[index].epoch = summary.zxid?.epoch
            guard summary.isLeaderOfApache, found[index].members.version == 0 else { continue }
            let answer = ProbeAddress.ask("conf", [places[index]])[0]
            let shown = Membership.shown(in: answer ?? "")
            found[index].members = shown ?? found[index].members
            found[index].isDoubtful = shown == nil
        }
        // With two leaders, or two servers of one id, the addresses are those of several ensembles.
        let leaders = found.indices.filter { found[$0].isDoubtful }
        guard leaders.count == 1, Set(found.map(\.idByte)).count == found.count else {
            return found
        }
        let leader = found[leaders[0]]
        let follower = found.first { other in
            !other.isDoubtful && other.epoch == leader.epoch && other.members.version == 0
                && other.members.members.contains { $0.id.lowestByte == leader.idByte }
        }
        if let follower { found[leaders[0]].members = follower.members }
        return found
    }

    /// Asks all servers at the same time; throws if none answers.
    private static func answers(
        _ addresses: ConnectString, _ authentication: String?
    ) async throws -> [LiveServer] {
        let all = await withTaskGroup(
            of: (Int, Result<LiveServer, ZooKeeperError>).self
        ) { group in
            for (place, address) in addresses.servers.enumerated() {
                group.addTask { (place, await answer(of: address, authentication)) }
            }
            var results: [Int: Result<LiveServer, ZooKeeperError>] = [:]
            for await (place, result) in group { results[place] = result }
            return addresses.servers.indices.compactMap { results[$0] }
        }
        let found = all.compactMap { try? $0.get() }
        guard found.isEmpty, case .failure(let error) = all.first else { return found }
        if error.code == .noAuth {
            throw LauncherError(
                .failed,
                "only some users may read /zookeeper/config. Name a file with the "
                    + "user:password of one of them: --credential FILE")
        }
        let places = addresses.servers.map { ProbeAddress(host: $0.host, port: $0.port) }
        for (place, answer) in zip(places, Probe.examine(places)) {
            guard let failure = answer.failure, failure.kind == .refused else { continue }
            throw LauncherError(
                .unreachable,
                "\(place.text) cannot be asked: \(failure.description). \(failure.advice)")
        }
        let causes = zip(places, ProbeAddress.diagnoses(places)).flatMap { place, warnings in
            (warnings ?? []).map { warning -> Message in
                let line: Message = "\n  \(place.text): \(warning.text)"
                guard warning.kind == .health, let folder = warning.folder else { return line }
                return line ++ ". To continue without the missing data, type on its machine: "
                    ++ "\(Remedy(.recover, ["--accept-empty", "--data", ShellWord.quoted(folder)]))"
            }
        }
        guard causes.isEmpty else {
            throw LauncherError(
                .unreachable,
                "no server answers clients. Those that run say:" ++ causes.joined(separator: ""))
        }
        let text = addresses.servers.map(\.description).joined(separator: ",")
        throw LauncherError(
            .unreachable,
            "no server answers at \(text) (\(error.message)). '\(run: .cli, "-server", text)' "
                ++ "shows more. To import files instead: \(run: .import, "ZOO_CFG…")")
    }

    /// Returns the members without a known client port that serve at the port of a named server.
    ///
    /// In most ensembles, all servers have the same client port, and no line names it. The addresses
    /// without any answer come with them.
    private static func neighbors(
        of found: [LiveServer], in membership: Membership, besides asked: [ServerAddress]
    ) async -> (found: [LiveServer], silent: [ServerAddress]) {
        let missing = membership.members.filter { member in
            member.client == nil && !member.quorum.isWildcard
                && !found.contains { $0.idByte == member.id.lowestByte }
        }
        let ports = Set(found.map(\.address.port))
        let candidates = missing.flatMap { member in
            ports.map { ServerAddress(host: member.quorum.host.description, port: $0) }
        }
        let places = Set(candidates).subtracting(asked)
        return await withTaskGroup(of: (ServerAddress, LiveServer?).self) { group in
            for place in places {
                // The user has not named these addresses, so they do not get the password.
                group.addTask { (place, try? await answer(of: place, nil).get()) }
            }
            var neighbors: [LiveServer] = []
            var silent: [ServerAddress] = []
            for await (place, server) in group {
                if server == nil { silent.append(place) }
                guard let server, server.members.isOfSameEnsemble(as: membership),
                    missing.contains(where: { $0.id.lowestByte == server.idByte })
                else { continue }
                neighbors.append(server)
            }
            return (neighbors, silent)
        }
    }

    private static func answer(
        of address: ServerAddress, _ authentication: String?
    ) async -> Result<LiveServer, ZooKeeperError> {
        let client: ZooKeeperClient
        do {
            client = try ClientSecurity.ofEnvironment.client(
                ConnectString(servers: [address]), addsPassword: authentication != nil)
        } catch {
            return .failure(error)
        }
        do throws(ZooKeeperError) {
            if let authentication {
                try await client.addAuth(scheme: "digest", auth: Array(authentication.utf8))
            }
            try await client.waitUntilConnected(patience: .seconds(4))
            // The session id is known after the first answer.
            try await client.sync("/zookeeper/config")
            let data = try await client.getData("/zookeeper/config").data
            let session = client.current.session.rawValue
            await client.close()
            let members = data.flatMap { try? Membership(text: $0) }
            return .success(
                LiveServer(
                    address: address, members: members ?? Membership(version: 0, members: []),
                    idByte: UInt8(truncatingIfNeeded: session >> 56)))
        } catch {
            await client.close()
            return .failure(error)
        }
    }

    /// Returns the newest members; throws if the servers are not of one ensemble.
    private static func agreed(_ found: [LiveServer]) throws(LauncherError) -> Membership {
        if let alone = found.first(where: { $0.members.members.isEmpty }) {
            guard !alone.isDoubtful else {
                throw LauncherError(
                    .failed,
                    "the leader at \(alone.address) shows no members, as Apache ZooKeeper's does if it "
                        + "once stood alone. Name a follower too: HOST:PORT,HOST:PORT")
            }
            throw LauncherError(
                .failed,
                "the server at \(alone.address) is standalone, so it has no members. Import its "
                    ++ "file: \(run: .import, "ZOO_CFG")")
        }
        guard let newest = found.max(by: { $0.members.version < $1.members.version }) else {
            return Membership(version: 0, members: [])
        }
        for other in found where !other.members.isOfSameEnsemble(as: newest.members) {
            throw LauncherError(
                .misused,
                "\(other.address) and \(newest.address) belong to different ensembles. Name the "
                    + "servers of one")
        }
        return newest.members
    }

    /// Replaces a wildcard by the host under which the other servers, or the user, know the server.
    private static func resolve(_ member: inout Member, _ found: [LiveServer]) {
        let known = found.compactMap { $0.members.member(member.id)?.quorum.host }
            .first { !Endpoint(host: $0, port: 0).isWildcard }
        let named = found.first { $0.idByte == member.id.lowestByte }?.address.host
        guard let host = known ?? named.map({ ByteString($0) }) else { return }
        (member.quorum.host, member.election.host) = (host, host)
    }
}

extension Membership {
    /// Whether two servers can show these members and belong to one ensemble.
    fileprivate func isOfSameEnsemble(as other: Membership) -> Bool {
        let pairs = members.compactMap { member in
            other.member(member.id).map { (member.quorum, $0.quorum) }
        }
        // One file can have a server's name, and another one its IP address.
        let isSame = { (one: Endpoint, two: Endpoint) in
            one.port == two.port
                && (one.host == two.host || one.isWildcard || two.isWildcard
                    || one.isAddress != two.isAddress)
        }
        // During a change, one server may know older members than another one.
        guard version == other.version else { return pairs.contains { isSame($0, $1) } }
        return pairs.count == members.count && pairs.count == other.members.count
            && pairs.allSatisfy { isSame($0, $1) }
    }
}

extension Endpoint {
    /// Whether the host is an IP address and not a name.
    fileprivate var isAddress: Bool {
        let text = host.description
        return text.contains(":") || text.allSatisfy { $0.isNumber || $0 == "." }
    }
}
