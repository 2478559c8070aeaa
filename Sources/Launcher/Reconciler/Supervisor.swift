// Restarts crashed servers for `aviary up` in the foreground, and for `aviary supervise`.
//
// Containers are also restarted by their engine, and servers on other hosts by systemd where the
// launcher has installed a unit.

package import Messages

/// Whether a server runs, as far as a supervisor needs to know.
package enum InstanceState: Equatable, Sendable {
    case running
    /// A command has stopped the server, so it stays stopped.
    case stopped
    case crashed
    /// Its host does not answer.
    case unreachable
}

/// The servers that a supervisor watches.
package protocol SupervisedServers: AnyObject {
    /// Whether a change runs; that change takes care of the servers.
    var isChanging: Bool { get }

    /// Returns the state of each server by its id; nil if the ensemble was removed.
    func instances() async -> [Int: InstanceState]?

    /// Returns how a crashed server has ended.
    func ending(of id: Int) async -> Message

    /// Starts a crashed server, unless a command has stopped or replaced it meanwhile.
    func revive(_ id: Int) async throws(LauncherError)
}

/// Keeps the servers of an ensemble running; it never changes the members, and needs no quorum.
package final class Supervisor {
    package enum Event: Sendable {
        case crashed(Int, ending: Message, delay: Double)
        case notRestarted(LauncherError)
    }

    package enum PassResult: Sendable { case again, allStopped, removed }

    /// A server that has run for this many seconds has its former crashes forgiven.
    private static let steadySeconds = 60.0

    private let servers: any SupervisedServers
    private let clock: any LauncherClock
    private let tell: (Event) -> Void
    /// The crashes of each server in a row, and the time of its last restart.
    private var crashes: [Int: (count: Int, restartedAt: Double)] = [:]
    private var restartAt: [Int: Double] = [:]

    package init(
        _ servers: any SupervisedServers, clock: any LauncherClock, tell: @escaping (Event) -> Void
    ) {
        (self.servers, self.clock, self.tell) = (servers, clock, tell)
    }

    /// Observes the servers, and restarts those whose delay is over.
    ///
    /// The delay doubles with each crash in a row, from 0.2 to 30 seconds.
    package func pass() async -> PassResult {
        guard let states = await servers.instances() else { return .removed }
        if states.values.allSatisfy({ $0 == .stopped }) { return .allStopped }
        restartAt = restartAt.filter { states[$0.key] == .crashed }
        guard states.values.contains(.crashed), !servers.isChanging else { return .again }
        for id in states.keys.sorted() where states[id] == .crashed {
            guard let time = restartAt[id] else {
                let recent = crashes[id].flatMap {
                    clock.now - $0.restartedAt < Supervisor.steadySeconds ? $0.count : nil
                }
                let delay = min(30, 0.2 * Double(1 << min(recent ?? 0, 8)))
                crashes[id] = ((recent ?? 0) + 1, clock.now + delay)
                restartAt[id] = clock.now + delay
                tell(.crashed(id, ending: await servers.ending(of: id), delay: delay))
                continue
            }
            guard clock.now >= time else { continue }
            restartAt[id] = nil
            do { try await servers.revive(id) } catch { tell(.notRestarted(error)) }
        }
        return .again
    }
}
