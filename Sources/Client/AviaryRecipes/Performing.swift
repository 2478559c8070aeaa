import AviaryClient
import AviaryRecipeMachines
import AviaryRecords

extension ZooKeeperClient {
    /// Performs a recipe that has one result.
    ///
    /// `path` is the znode that the recipe is about. Calls that undo their steps at the same znode share a
    /// `succession`.
    func perform<Steps: Procedure>(
        _ steps: Steps, at path: Path, within limit: Duration? = nil,
        in succession: Succession? = nil
    ) async throws(RecipeError) -> Steps.Outcome {
        let limit = try await succession?.wait(at: path, within: limit) ?? limit
        let driver = RecipeDriver<ProcedureMachine<Steps>>(self)
        let result = Once<Result<Steps.Outcome, RecipeError>>()
        let machine = ProcedureMachine(
            steps, path: path, id: RandomID.next(), limit: limit.map { max($0.milliseconds, 0) })
        driver.start(machine) { [end = driver.end] report in
            switch report {
            case .done(let outcome): result.set(.success(outcome))
            case .ended(let reason):
                succession?.noteFailure(end: end)
                result.set(.failure(RecipeError(ending: reason, path)))
            }
        }
        if let result = await result.wait() { return try result.get() }
        // The task is cancelled. The recipe knows whether its change may have happened.
        driver.tell(.cancel)
        let ending = Task { await result.wait() }
        guard let result = await ending.value else { throw RecipeError(.cancelled, path) }
        return try result.get()
    }

    /// Lets the next reads see all changes that any client has completed before this call.
    ///
    /// A read-only server has no leader to catch up with, and answers from the state that it has.
    func catchUp(_ path: Path) async throws(ZooKeeperError) {
        do {
            try await sync(path)
        } catch {
            if error.code != .notReadOnly { throw error }
        }
    }
}

/// New random UUIDs.
enum RandomID {
    static func next() -> String {
        func hex(_ value: UInt64, _ count: Int) -> String {
            let digits = String(value, radix: 16)
            return String(repeating: "0", count: max(count - digits.count, 0)) + digits
        }
        let high = UInt64.random(in: 0...UInt64.max)
        let low = UInt64.random(in: 0...UInt64.max)
        return [
            hex(high >> 32, 8), hex(high >> 16 & 0xffff, 4), hex(high & 0x0fff | 0x4000, 4),
            hex(low >> 48 & 0x3fff | 0x8000, 4), hex(low & 0xffff_ffff_ffff, 12),
        ].joined(separator: "-")
    }
}
