import AviaryClient
import AviaryRecipeMachines
import AviaryRecords
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix

/// Runs one recipe over a client.
///
/// One task handles all events of the recipe in turn. It ends with the recipe, at the latest with
/// the session.
final class RecipeDriver<Machine: RecipeMachine>: Sendable {
    typealias Event = RecipeHost<Machine>.Event

    /// The clock of the times in the recipe's reports.
    let clock = RecipeClock()
    /// Set when the recipe has ended, and sends no more requests.
    let end = Once<Void>()
    private let client: ZooKeeperClient
    private let events: AsyncStream<Event>
    private let inbox: AsyncStream<Event>.Continuation

    /// Prepares to run recipes over this client.
    init(_ client: ZooKeeperClient) {
        self.client = client
        (events, inbox) = AsyncStream.makeStream(of: Event.self)
    }

    /// Starts the recipe; it calls `onReport` for each of its reports, one after the other.
    ///
    /// This must happen once.
    func start(_ machine: Machine, onReport: @escaping @Sendable (Machine.Report) -> Void) {
        // The session's events begin before its state is read, so no change falls between them.
        let changes = client.events
        inbox.yield(.session(client.condition))
        inbox.yield(.started)
        let host = RecipeHost(machine, timeout: client.current.grantedTimeout)
        Task { await run(host, changes: changes, onReport) }
    }

    /// Gives the recipe a command; a recipe that has ended ignores it.
    func tell(_ command: Machine.Command) { inbox.yield(.commanded(command)) }

    private func run(
        _ machine: RecipeHost<Machine>, changes: AsyncStream<ClientEvent>,
        _ onReport: @Sendable (Machine.Report) -> Void
    ) async {
        var host = machine
        let (client, inbox) = (client, inbox)
        let alarm = Alarm { inbox.yield(.deadline) }
        await withDiscardingTaskGroup { group in
            group.addTask {
                for await change in changes {
                    if case .state = change { inbox.yield(.session(client.condition)) }
                }
                inbox.yield(.session(client.condition))
            }
            for await event in events {
                for effect in host.handle(event, now: clock.now) {
                    switch effect {
                    case .report(let report): onReport(report)
                    case .finished: inbox.finish()
                    case .send(let number, let request):
                        // The task begins at once, so the requests keep their order.
                        group.addImmediateTask {
                            let reply = await client.answer(request) { inbox.yield(.fired(number)) }
                            // A closed client refuses requests as if it had lost its connection.
                            if case .ended = client.condition {
                                inbox.yield(.session(client.condition))
                            }
                            inbox.yield(.replied(number, reply))
                        }
                    }
                }
                alarm.set(host.nextDeadline.map { $0 - clock.now })
            }
            alarm.set(nil)
            group.cancelAll()
        }
        end.set(())
    }
}

/// Calls a function at a time that can be changed.
private final class Alarm: Sendable {
    private let loop = MultiThreadedEventLoopGroup.singleton.next()
    private let scheduled = NIOLockedValueBox<Scheduled<Void>?>(nil)
    private let ring: @Sendable () -> Void

    init(_ ring: @escaping @Sendable () -> Void) { self.ring = ring }

    /// The longest time without a look at the clock, in milliseconds.
    ///
    /// Timers of the system do not count while the machine sleeps, but the ensemble does.
    private static let waitMax: Int64 = 250

    /// Rings after this number of milliseconds, or earlier: a recipe then sets the alarm again.
    func set(_ milliseconds: Int64?) {
        let next = milliseconds.map { wait in
            loop.scheduleTask(in: .milliseconds(min(max(wait, 0), Alarm.waitMax)), ring)
        }
        scheduled.withLockedValue { scheduled in
            scheduled?.cancel()
            scheduled = next
        }
    }
}

extension ZooKeeperClient {
    /// The state of the session, as recipes need to know it.
    var condition: SessionCondition {
        let current = current
        return switch current.state {
        case .connecting: .disconnected
        case .connected: .connected(current.session, timeout: current.grantedTimeout)
        case .connectedReadOnly: .readOnly
        case .authFailed: .ended(.authFailed)
        case .expired: .ended(.expired)
        case .closed: .ended(.closed)
        }
    }

    /// Sends a request of a recipe, and returns the reply.
    fileprivate func answer(
        _ request: RecipeRequest, onChange: @escaping @Sendable () -> Void
    ) async -> RecipeReply {
        func option(_ isWatching: Bool) -> WatchOption {
            guard isWatching else { return .none }
            return .watcher { if $0.kind != .sessionEnded { onChange() } }
        }
        do throws(ZooKeeperError) {
            switch request {
            case .create(let path, let data, let acl, let kind):
                let created = try await create(path, data: data, acl: acl, mode: kind.mode)
                return .created(created.path, created.stat)
            case .delete(let path, let version):
                try await delete(path, version: version)
                return .done
            case .setData(let path, let data, let version):
                return .changed(try await setData(path, data: data, version: version))
            case .getData(let path, let isWatching):
                let found = try await getData(path, watch: option(isWatching))
                return .data(found.data ?? [], found.stat)
            case .exists(let path, let isWatching):
                return .existence(try await exists(path, watch: option(isWatching)))
            case .children(let path, let isWatching):
                let found = try await getChildren(path, watch: option(isWatching))
                return .children(found.children, found.stat)
            case .commit(let changes):
                let results = try await multi(changes.map(\.operation))
                return .committed(
                    results.map { result in
                        guard case .created(let path, _) = result else { return nil }
                        return path
                    })
            case .sync(let path), .catchUp(let path):
                try await sync(path)
                return .done
            }
        } catch {
            // The recipe learns about the end of the session from its condition.
            return .failed(error.code == .closed ? .connectionLoss : error.code)
        }
    }
}

extension RecipeChange {
    fileprivate var operation: MultiOperation {
        switch self {
        case .create(let path, let data, let acl, let kind):
            .create(path, data: data, acl: acl, mode: kind.mode)
        case .delete(let path, let version): .delete(path, version: version)
        case .setData(let path, let data, let version):
            .setData(path, data: data, version: version)
        }
    }
}

extension ZnodeKind {
    fileprivate var mode: CreateMode {
        switch self {
        case .persistent: .persistent
        case .persistentSequential: .persistentSequential
        case .ephemeral: .ephemeral
        case .ephemeralSequential: .ephemeralSequential
        case .container: .container
        }
    }
}
