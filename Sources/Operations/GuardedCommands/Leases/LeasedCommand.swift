import AviaryClient
import AviaryRecipes
import AviaryRecords
import Dispatch
import Messages
import SystemCalls

/// A command that runs only while this host has a lock, or leads.
package struct LeasedCommand {
    /// How it has ended.
    struct Ending {
        /// The exit code of the command; nil if the subcommand had to stop before its start.
        var code: Int32?
        /// The reason why the lease was lost; nil if it lasted.
        var loss: RecipeError?
        /// When the lease began.
        var begun: ContinuousClock.Instant
    }

    /// How long the ensemble keeps the lease of a host that is lost, in milliseconds.
    private static let sessionTimeout: Int32 = 10_000

    let words: [String]
    let source: any SessionSource
    let context: GuardContext
    let stop = StopSign()
    private let relay: SignalRelay

    /// Takes over the signals; call this before the program opens any file.
    package init(_ words: [String], _ source: any SessionSource, _ context: GuardContext) {
        (self.words, self.source, self.context) = (words, source, context)
        relay = SignalRelay(stop)
    }

    /// Gets a lease in a session of its own, runs the command, and gives the lease back.
    ///
    /// `acquire` is cancelled if the subcommand should stop. `end` is called while the lease still lasts.
    func run(
        _ acquire: @escaping @Sendable (ZooKeeperClient) async throws -> Lease,
        end: (Ending) async -> Void = { _ in }
    ) async throws -> Ending {
        let group = try GuardedGroup(endsAll: true, context)
        do {
            let variables = try source.variables
            let client = try await source.connect(
                source.addresses(), timeout: LeasedCommand.sessionTimeout, stop)
            do {
                let turn = Task { try await acquire(client) }
                stop.call { turn.cancel() }
                let lease = try await turn.value
                let ending = await run(lease, client, group, variables)
                await end(ending)
                await lease.release()
                await client.close()
                return ending
            } catch {
                await client.close()
                throw error
            }
        } catch {
            await group.finish()
            throw error
        }
    }

    /// Runs the command, and returns when nothing of it is left.
    private func run(
        _ lease: Lease, _ client: ZooKeeperClient, _ group: GuardedGroup, _ variables: [String]
    ) async -> Ending {
        let begun = ContinuousClock.now
        let timeout = Double(client.current.grantedTimeout) / 1000
        let watch = LeaseWatch(lease, group, timeout: timeout)
        let timer = DispatchSource.makeTimerSource(queue: DispatchQueue(label: "lease"))
        timer.schedule(deadline: .now(), repeating: .milliseconds(250))
        timer.setEventHandler { watch.update() }
        timer.resume()
        let lost = StopSign()
        let waiting = Task {
            let loss = await lease.waitForLoss()
            if let loss {
                watch.end(loss)
                lost.set()
            }
            return loss
        }
        let token = "AVIARY_FENCING_TOKEN=\(lease.token.rawValue)"
        let code = await relay.run(words, in: group, adding: variables + [token])
        // The guard can end the command a moment before this process notices the end of the lease.
        let isLate = ContinuousClock.now + .milliseconds(100) > lease.trustedUntil
        if !isLate { waiting.cancel() }
        await group.finish { lease.isHeld }
        timer.cancel()
        if isLate { _ = await lost.wait(.milliseconds(500)) }
        waiting.cancel()
        let loss = await waiting.value
        return Ending(code: code, loss: loss, begun: begun)
    }

    /// What other clients see of this one: its host and its process.
    static var identity: String { "\(OwnProcess.hostName) (process \(OwnProcess.id))" }

    /// Returns what a failed attempt to get a lease means for the user.
    static func failure(_ error: RecipeError, _ what: String) -> LauncherError {
        switch error.code {
        case .cancelled: .notStarted
        case .refused(.noAuth):
            LauncherError(
                "the ACL of \(error.path) does not allow this. Name a user who may: --credential "
                    + "FILE")
        default: LauncherError(.unreachable, "\(what): \(error.message)")
        }
    }
}
