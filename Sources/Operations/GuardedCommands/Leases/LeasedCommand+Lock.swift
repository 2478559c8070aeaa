// The work of `aviary lock`.

package import AviaryRecipes
package import AviaryRecords
import Messages

extension LeasedCommand {
    /// Others have the lock, and the caller wants no message about that.
    package struct LockIsTaken: Error {}

    /// Runs the command once, with the lock at `path`, and returns its exit code.
    ///
    /// Messages call the lock `name`. This waits for it at most for `wait`, and keeps it at least for `hold`.
    package func lock(
        _ name: String, at path: Path, _ mode: LockMode, names: LockNames, wait: Duration?,
        hold: Duration?, isQuiet: Bool
    ) async throws -> Int32 {
        let begun = ContinuousClock.now
        let ending = try await run { client in
            let lock = DistributedLock(client, path, names: names, identity: LeasedCommand.identity)
            do throws(RecipeError) {
                let left = wait.map { max(.zero, $0 - (ContinuousClock.now - begun)) }
                return try await lock.acquire(mode, within: left)
            } catch {
                guard error.code == .timedOut else {
                    throw LeasedCommand.failure(error, "the lock \(name) cannot be taken")
                }
                if isQuiet { throw LockIsTaken() }
                let holder = (try? await lock.contenders())?.first { $0.isHolder }?.identity ?? ""
                let who = holder.isEmpty ? "another program" : holder
                throw LauncherError(
                    .interrupted, "\(who) has the lock \(name), so the command was not started")
            }
        } end: { ending in
            guard let hold, ending.loss == nil, ![nil, 126, 127].contains(ending.code) else {
                return
            }
            _ = await stop.wait(hold - (ContinuousClock.now - ending.begun))
        }
        if let loss = ending.loss {
            throw LauncherError(
                .unreachable,
                "the lock \(name) was lost, so the command was stopped: \(loss.message)"
            )
        }
        guard let code = ending.code else { throw LauncherError.notStarted }
        return code
    }
}
