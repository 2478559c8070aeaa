public import AviaryClient
public import AviaryRecipeMachines
public import AviaryRecords
import NIOConcurrencyHelpers

/// A copy of a znode and of all znodes below it, which follows the changes in the ensemble.
///
/// Reading the copy sends no request. The copy lags behind the ensemble by the time of a message,
/// and by the time without a connection. Each part of it only becomes newer.
///
/// When the session ends, the copy stays as it is: `ending` then has the reason, `changes` ends with an
/// error, and a program needs a new client and a new copy. The copy also ends if a read is refused, as by
/// an overloaded client or server. A new copy can then use the same client.
public final class TreeCache: Sendable {
    /// The copy at each change.
    public let changes: ChangeSequence<[Path: CachedZnode]>
    private let top: Path
    private let znodes = NIOLockedValueBox<[Path: CachedZnode]>([:])
    private let isComplete = Once<Void>()
    private let end = Once<RecipeError>()
    private let driver: RecipeDriver<CacheMachine>

    /// Starts to read the znodes at and below `top`.
    public init(_ client: ZooKeeperClient, _ top: Path) {
        self.top = top
        changes = ChangeSequence(client, top, depthMax: nil) { $0 }
        driver = RecipeDriver(client)
        driver.start(CacheMachine(top: top, depthMax: nil)) { [znodes, isComplete, end] report in
            switch report {
            case .settled(let new):
                znodes.withLockedValue { $0 = new }
                isComplete.set(())
            case .ended(let reason):
                end.set(RecipeError(ending: reason, top))
                isComplete.set(())
            }
        }
    }

    deinit { driver.tell(.stop) }

    /// Waits until the copy has been complete once; throws if it no longer follows the ensemble.
    public func waitUntilComplete() async throws(RecipeError) {
        guard await isComplete.wait() != nil else { throw RecipeError(.cancelled, top) }
        if let ending { throw ending }
    }

    /// Why the copy no longer follows the ensemble; nil while it does.
    public var ending: RecipeError? { end.current }

    /// The copy at this moment.
    public var current: [Path: CachedZnode] { znodes.withLockedValue { $0 } }

    /// The copy of one znode; nil if it does not exist.
    public subscript(path: Path) -> CachedZnode? { znodes.withLockedValue { $0[path] } }
}
