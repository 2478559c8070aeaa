// The operator's session: it reads the committed configuration and changes the members.

internal import AviaryClient
internal import Ensembles
internal import AviaryJute
internal import AviaryRecords
internal import Configuration
internal import EnsemblePlan
internal import ServerProbes

/// A session that may change the members.
final class EnsembleSession {
    /// The refusals in a row that show that every server refuses: each session begins at a random one.
    private static let refusalCountMax = 24

    private var session: VerifiedSession
    private let addresses: ConnectString
    private let credential: OperatorCredential?
    private var refusalCount = 0

    /// Whether all servers that answer refuse the launcher's login.
    var isLoginRefused: Bool { refusalCount >= EnsembleSession.refusalCountMax }

    /// Forgets the refusals, because a server may have other settings now.
    func forgetRefusals() { refusalCount = 0 }

    init(_ addresses: ConnectString, _ credential: OperatorCredential?) {
        session = VerifiedSession(addresses, credential, timeout: 6000)
        (self.addresses, self.credential) = (addresses, credential)
    }

    private func connected() async throws(ZooKeeperError) -> ZooKeeperClient {
        try await session.connected(patience: .seconds(1))
    }

    /// Returns the committed configuration, as new as any acknowledged write; nil if no server can
    /// report it.
    func committed(mayMove: Bool = true) async -> Membership? {
        repeat {
            do throws(ZooKeeperError) {
                let client = try await connected()
                try await client.waitUntilConnected(patience: .seconds(1))
                try await client.sync("/zookeeper/config")
                let data = try await client.getData("/zookeeper/config").data ?? []
                refusalCount = 0
                let members = try? Membership(text: data)
                if (members?.version ?? 0) == 0, mayMove, await leaveLeaderOfApache(client) {
                    return await committed(mayMove: false)
                }
                return members
            } catch {
                guard error.code.isRefusedLogin else { return nil }
                refusalCount += 1
                await session.close()
            }
        } while !isLoginRefused
        return nil
    }

    /// Moves to another server if this one can show old members; returns whether it has moved.
    private func leaveLeaderOfApache(_ client: ZooKeeperClient) async -> Bool {
        guard let server = client.current.server else { return false }
        var others = addresses
        others.servers.removeAll { $0 == server }
        let place = ServerPlace(host: server.host, port: server.port)
        guard !others.servers.isEmpty, ServerPlace.summaries([place])[0].isLeaderOfApache
        else { return false }
        await session.close()
        session = VerifiedSession(others, credential, timeout: 6000)
        return true
    }

    /// Changes the members, if the committed configuration still has this version.
    func reconfigure(_ step: ChangeStep, version: Int64) async throws(ZooKeeperError) {
        var joining: String?
        var leaving: String?
        var all: String?
        switch step {
        case .add(let member), .change(let member):
            joining = "server.\(member.id)=\(member.description)"
        case .remove(let id): leaving = "\(id)"
        case .replaceAll(let members): all = members.lines.joined(separator: "\n")
        case .awaitQuorum, .start, .startJoiner, .awaitSync, .confirm, .stop, .retire, .restart,
            .handOver:
            return
        }
        _ = try await connected().reconfigure(
            joining: joining.map { ByteString($0) }, leaving: leaving.map { ByteString($0) },
            members: all.map { ByteString($0) }, version: version)
    }

    /// Asks the leader to let another server lead, with the present members or with others.
    ///
    /// - Returns: False if the leader does not support this.
    func handOver(
        to id: ServerID, members: Membership? = nil, version: Int64
    ) async throws(ZooKeeperError) -> Bool {
        let lines = (members?.lines ?? []) + ["leader=\(id)"]
        do throws(ZooKeeperError) {
            _ = try await connected().reconfigure(
                joining: nil, leaving: nil, members: ByteString(lines.joined(separator: "\n")),
                version: version)
            return true
        } catch {
            guard error.code == .badArguments else { throw error }
            return false
        }
    }

    /// Makes a normal write, which a quorum must acknowledge.
    func confirm() async throws(ZooKeeperError) {
        let client = try await connected()
        do throws(ZooKeeperError) {
            let made = try await client.create(
                "/aviary-confirm-", data: [], mode: .ephemeralSequential)
            try await client.delete(made.path)
        } catch {
            // Without permission to write at the root, the refusal is enough: it is logged as a
            // transaction, and a quorum acknowledges it before the client gets the answer.
            guard error.code == .noAuth else { throw error }
        }
    }

    func close() async { await session.close() }
}

extension ErrorCode {
    /// Whether the server ends a session because it requires another login than the client's.
    var isRefusedLogin: Bool { self == .sessionClosedRequireAuth || self == .authFailed }
}
