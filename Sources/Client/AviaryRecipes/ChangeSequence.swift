import AviaryClient
import AviaryRecipeMachines
import AviaryRecords

/// The newest state of a part of the tree, again after each change.
///
/// The first state has all changes that were complete when the iteration began, unless the server is
/// read-only. No state is older than the one before. A slow reader misses states between the first and
/// the newest one. The sequence throws when the session ends, when the client may not read the
/// znode, or when an overloaded client or server refuses a read. Each iteration reads the znodes itself,
/// so a new one can follow a refusal.
public struct ChangeSequence<Element: Sendable>: AsyncSequence, Sendable {
    private let client: ZooKeeperClient
    private let top: Path
    private let depthMax: Int?
    private let transform: @Sendable ([Path: CachedZnode]) -> Element

    init(
        _ client: ZooKeeperClient, _ top: Path, depthMax: Int?,
        _ transform: @escaping @Sendable ([Path: CachedZnode]) -> Element
    ) {
        self.client = client
        self.top = top
        self.depthMax = depthMax
        self.transform = transform
    }

    /// Starts to read.
    public func makeAsyncIterator() -> Iterator {
        let (states, continuation) = AsyncStream.makeStream(
            of: Result<Element, RecipeError>.self, bufferingPolicy: .bufferingNewest(1))
        let driver = RecipeDriver<CacheMachine>(client)
        continuation.onTermination = { _ in driver.tell(.stop) }
        driver.start(CacheMachine(top: top, depthMax: depthMax)) { [top, transform] report in
            switch report {
            case .settled(let znodes): continuation.yield(.success(transform(znodes)))
            case .ended(let reason):
                continuation.yield(.failure(RecipeError(ending: reason, top)))
                continuation.finish()
            }
        }
        return Iterator(states: states.makeAsyncIterator())
    }

    /// Returns the states one after the other.
    public struct Iterator: AsyncIteratorProtocol {
        var states: AsyncStream<Result<Element, RecipeError>>.Iterator

        /// Waits for the next state; returns nil if the task is cancelled.
        public mutating func next(
            isolation actor: isolated (any Actor)?
        ) async throws(RecipeError) -> Element? {
            try await states.next(isolation: actor)?.get()
        }

        /// Waits for the next state; returns nil if the task is cancelled.
        public mutating func next() async throws(RecipeError) -> Element? {
            try await next(isolation: nil)
        }
    }
}
