import NIOConcurrencyHelpers
import NIOCore

/// Passes results from other threads to an event loop, until the server stops.
///
/// The stop does not wait for these threads: a silent KDC, for example, can block one.
struct LoopGate: Sendable {
    private let isOpen = NIOLockedValueBox(true)

    /// Returns a function for any thread, which calls `body` on the present event loop.
    func passing<Value: Sendable>(
        to loop: any EventLoop, _ body: @escaping (Value) -> Void
    ) -> @Sendable (Value) -> Void {
        let body = NIOLoopBound(body, eventLoop: loop)
        return { value in
            isOpen.withLockedValue { if $0 { loop.execute { body.value(value) } } }
        }
    }

    func close() { isOpen.withLockedValue { $0 = false } }
}
