// The operator's session: it reads the committed configuration and changes the members.

internal import AviaryClient
internal import AviaryJute
package import AviaryRecords
import Configuration
package import EnsemblePlan
package import Ensembles
import Reconciler
internal import ServerProbes

/// A session that may change the members.
package final class EnsembleSession: AdminSession {
    /// The refusals in a row that show that every server refuses: each session begins at a random one.
    private static let refusalCountMax = 24

    private var session: VerifiedSession
    private let access: EnsembleAccess
    package private(set) var confirmedVersion: Int64?
    private var refusalCount = 0
    private var isSteering = false

    package var isLoginRefused: Bool { refusalCount >= EnsembleSession.refusalCountMax }

    package func forgetRefusals() { refusalCount = 0 }

    package init(_ access: EnsembleAccess) {
        session = VerifiedSession(access)
        self.access = access
    }

    private func connected() async throws(ZooKeeperError) -> ZooKeeperClient {
        try await session.connected(within: .seconds(1))
    }

    package func committed() async -> Membership? { await committed(mayMove: true) }

    private func committed(mayMove: Bool) async -> Membership? {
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
        var others = access
        others.addresses.servers.removeAll { $0 == server }
        let place = ProbeAddress(host: server.host, port: server.port, security: access.security)
        guard !others.addresses.servers.isEmpty, ProbeAddress.summaries([place])[0].isLeaderOfApache
        else { return false }
        await session.close()
        session = VerifiedSession(others)
        return true
    }

    package func reconfigure(_ step: ChangeStep, version: Int64) async -> ErrorCode? {
        switch step {
        case .add(let member), .change(let member):
            await send(joining: "server.\(member.id)=\(member.description)", version: version)
        case .remove(let id): await send(leaving: "\(id)", version: version)
        case .replaceAll(let members): await send(all: members.lines, version: version)
        case .awaitQuorum, .start, .startJoiner, .awaitSync, .confirm, .stop, .retire, .restart,
            .reload,
            .handOver:
            nil
        }
    }

    /// Returns why the leader would refuse any change of the members; the two requests change nothing.
    func refusalOfChanges() async -> ErrorCode? {
        if let code = await send(leaving: "", version: .max),
            [.reconfigDisabled, .unimplemented].contains(code)
        {
            return code
        }
        do throws(ZooKeeperError) {
            // The leader checks the ACL before the version, which never matches.
            _ = try await connected().setData("/zookeeper/config", data: [], version: .max)
            return nil
        } catch { return error.code == .noAuth ? .noAuth : nil }
    }

    package func handOver(to id: ServerID, members: Membership?, version: Int64) async -> ErrorCode?
    {
        await send(all: (members?.lines ?? []) + ["leader=\(id)"], version: version)
    }

    private func send(
        joining: String? = nil, leaving: String? = nil, all: [String]? = nil, version: Int64
    ) async -> ErrorCode? {
        do throws(ZooKeeperError) {
            _ = try await connected().reconfigure(
                joining: joining.map { ByteString($0) }, leaving: leaving.map { ByteString($0) },
                members: all.map { ByteString($0.joined(separator: "\n")) }, version: version)
            return nil
        } catch { return error.code }
    }

    package func confirm(version: Int64?) async -> Bool {
        guard let client = try? await connected() else { return false }
        do throws(ZooKeeperError) {
            let made = try await client.create(
                "/aviary-confirm-", data: [], mode: .ephemeralSequential)
            try await client.delete(made.path)
        } catch {
            // Without permission or room to write at the root, the refusal is enough: it is logged as a
            // transaction, and a quorum acknowledges it before the client gets the answer.
            guard error.code == .noAuth || error.code == .quotaExceeded else { return false }
        }
        confirmedVersion = version
        return true
    }

    package func steerClients(awayFrom servers: [ServerID]) async -> ErrorCode? {
        guard !servers.isEmpty || isSteering else { return nil }
        isSteering = !servers.isEmpty
        // Mostly there is no note. An old one loses its effect within seconds.
        try? await connected().delete(RollNote.path)
        guard isSteering else { return nil }
        do throws(ZooKeeperError) {
            _ = try await connected().create(
                RollNote.path, data: RollNote.data(servers), mode: .ephemeral)
            return nil
        } catch { return error.code }
    }

    package func close() async { await session.close() }
}
