import NIOConcurrencyHelpers

/// A value that comes once, and for which any number of tasks can wait.
final class Once<Value: Sendable>: Sendable {
    private struct State {
        var value: Value?
        var lastWaiter: UInt64 = 0
        var waiters: [UInt64: CheckedContinuation<Value?, Never>] = [:]
    }

    private let state = NIOLockedValueBox(State())

    /// The value, if it has come.
    var current: Value? { state.withLockedValue { $0.value } }

    /// Sets the value; only the first one counts.
    func set(_ value: Value) {
        let waiters = state.withLockedValue { state in
            guard state.value == nil else { return [UInt64: CheckedContinuation<Value?, Never>]() }
            state.value = value
            defer { state.waiters = [:] }
            return state.waiters
        }
        for id in waiters.keys.sorted() { waiters[id]?.resume(returning: value) }
    }

    /// Waits for the value; returns nil if the task is cancelled first.
    func wait() async -> Value? {
        let id = state.withLockedValue { state in
            state.lastWaiter += 1
            return state.lastWaiter
        }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let answer: Value?? = state.withLockedValue { state in
                    if let value = state.value { return .some(value) }
                    if Task.isCancelled { return .some(nil) }
                    state.waiters[id] = continuation
                    return nil
                }
                if let answer { continuation.resume(returning: answer) }
            }
        } onCancel: {
            let waiter = state.withLockedValue { $0.waiters.removeValue(forKey: id) }
            waiter?.resume(returning: nil)
        }
    }
}
