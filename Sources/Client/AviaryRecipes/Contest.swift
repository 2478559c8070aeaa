import AviaryClient
import AviaryJute
import AviaryRecipeMachines
public import AviaryRecords
import NIOConcurrencyHelpers

/// A client in the queue for a lock or an office.
public struct Contender: Equatable, Sendable {
    /// The znode of the client.
    public let path: Path
    /// What the client says about itself, such as the name of its host.
    public let identity: String
    /// The fencing token that the client has when it holds the lock.
    public let token: Zxid
    /// Whether it is this client's turn.
    public let isHolder: Bool
}

/// What locks and elections have in common: a queue of clients below one znode.
struct Contest: Sendable {
    let client: ZooKeeperClient
    let folder: Path
    let identity: String
    let acl: [ACL]

    /// Queues, and returns when it is this client's turn.
    func enter(
        _ marker: ContenderMarker, within limit: Duration?
    ) async throws(RecipeError) -> Lease {
        let machine = ContenderMachine(
            ContenderMachine.Settings(
                folder: folder, marker: marker, id: RandomID.next(), data: Array(identity.utf8),
                acl: acl, limit: limit.map { max($0.milliseconds, 0) }))
        let driver = RecipeDriver<ContenderMachine>(client)
        let turn = Once<Result<Lease, RecipeError>>()
        let held = NIOLockedValueBox<Lease?>(nil)
        let folder = folder
        driver.start(machine) { report in
            switch report {
            case .held(let path, let token, let time):
                let lease = Lease(
                    path: path, token: token, trustedUntil: driver.clock.instant(at: time),
                    driver: driver)
                held.withLockedValue { $0 = lease }
                turn.set(.success(lease))
            case .ended(let reason): turn.set(.failure(RecipeError(ending: reason, folder)))
            case .prolonged, .left: break
            }
            held.withLockedValue { $0 }?.received(report)
        }
        guard let result = await turn.wait(), !Task.isCancelled else {
            driver.tell(.leave)
            throw RecipeError(.cancelled, folder)
        }
        return try result.get()
    }

    /// Returns the clients in the queue, the first one first.
    func contenders() async throws(RecipeError) -> [Contender] {
        let names: [ByteString]
        do throws(ZooKeeperError) {
            try await client.catchUp(folder)
            names = try await client.getChildren(folder).children
        } catch {
            if error.code == .noNode { return [] }
            throw RecipeError(error, folder)
        }
        var found: [Contender] = []
        for name in ContenderName.inOrder(names) {
            let path = folder.appending(name.name)
            do throws(ZooKeeperError) {
                let znode = try await client.getData(path)
                found.append(
                    Contender(
                        path: path, identity: znode.text, token: znode.stat.czxid,
                        isHolder: name.rival(among: names) == nil))
            } catch {
                // This client has just left.
                if error.code != .noNode { throw RecipeError(error, path) }
            }
        }
        return found
    }
}
