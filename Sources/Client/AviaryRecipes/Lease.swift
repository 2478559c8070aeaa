import AviaryClient
import AviaryRecipeMachines
public import AviaryRecords
import NIOConcurrencyHelpers

/// A lock that this client holds, or an office that it has, until it releases it or loses it.
///
/// The lease also lasts when the program no longer refers to this object.
///
/// The client asks the ensemble every sixth of the session timeout whether the session is alive. If
/// no answer comes for two thirds of the timeout, the lease ends: the ensemble may then expire the
/// session and give the lock to another client. After the first answer, half of the timeout is enough.
///
/// No client can notice in time that its own process was paused. So give `token` to the resource
/// that the lock protects, and let the resource refuse a token that is lower than the greatest one
/// that it has seen.
public final class Lease: Sendable {
    /// The znode of this client.
    public let path: Path
    /// The fencing token: the zxid that created the znode.
    ///
    /// Each later holder that excludes this one has a greater token.
    public let token: Zxid

    private let driver: RecipeDriver<ContenderMachine>
    private let trust: NIOLockedValueBox<ContinuousClock.Instant>
    private let end = Once<RecipeError?>()

    init(
        path: Path, token: Zxid, trustedUntil: ContinuousClock.Instant,
        driver: RecipeDriver<ContenderMachine>
    ) {
        self.path = path
        self.token = token
        self.driver = driver
        self.trust = NIOLockedValueBox(trustedUntil)
    }

    /// The moment at which the session can no longer be trusted if no further answer comes.
    ///
    /// While the client has a connection, this moment moves on.
    public var trustedUntil: ContinuousClock.Instant { trust.withLockedValue { $0 } }

    /// Whether the client holds the lease at this moment, as far as it can know.
    public var isHeld: Bool { end.current == nil && ContinuousClock.now < trustedUntil }

    /// Waits until the lease has ended.
    ///
    /// Returns the reason for which it was lost, or nil if it was released or the waiting task was
    /// cancelled.
    public func waitForLoss() async -> RecipeError? { await end.wait() ?? nil }

    /// Releases the lease, so that the next client gets it.
    ///
    /// Returns true when the ensemble has confirmed this. Without a connection the call returns
    /// false at `trustedUntil`; the client then releases the lease as soon as it reaches a server.
    /// A lease that has ended needs no release.
    @discardableResult
    public func release() async -> Bool {
        driver.tell(.leave)
        return await released.wait() ?? false
    }

    private let released = Once<Bool>()

    func received(_ report: ContenderMachine.Report) {
        switch report {
        case .held: break
        case .prolonged(let time): trust.withLockedValue { $0 = driver.clock.instant(at: time) }
        case .ended(let reason):
            end.set(RecipeError(ending: reason, path))
            released.set(reason != .silence)
        case .left(let isConfirmed):
            end.set(nil)
            released.set(isConfirmed)
        }
    }
}

extension Lease {
    /// Runs `body` while the client holds the lease, and then releases it.
    ///
    /// If the lease is lost, this cancels `body`, waits for its end, and throws the reason.
    func guarding<Value: Sendable>(
        _ body: @escaping @Sendable (Lease) async throws -> Value
    ) async throws -> Value {
        let result = await withTaskGroup(of: Result<Value, any Error>?.self) { group in
            group.addTask {
                do { return .success(try await body(self)) } catch { return .failure(error) }
            }
            group.addTask {
                await self.waitForLoss().map { .failure($0) }
            }
            // The body may still work after the loss. Nothing may follow before it has ended.
            var first: Result<Value, any Error>?
            for await result in group {
                guard let result else { continue }
                first = first ?? result
                group.cancelAll()
            }
            return first
        }
        await release()
        guard let result else { throw RecipeError(.cancelled, path) }
        return try result.get()
    }
}
