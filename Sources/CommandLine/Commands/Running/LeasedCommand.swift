import ArgumentParser
import AviaryClient
import AviaryRecipes
import AviaryRecords
import Dispatch

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// A command that runs only while this host has a lock, or leads.
struct LeasedCommand {
    /// How it has ended.
    struct Ending {
        /// The exit code of the command; nil if the verb had to stop before its start.
        var code: Int32?
        /// The reason why the lease was lost; nil if it lasted.
        var loss: RecipeError?
        /// When the lease began.
        var begun: ContinuousClock.Instant
    }

    /// How long the ensemble keeps the lease of a host that is lost, in milliseconds.
    private static let sessionTimeout: Int32 = 10_000

    let words: [String]
    let options: ClientOptions
    let stop: StopSign
    let relay: SignalRelay

    /// Gets a lease in a session of its own, runs the command, and gives the lease back.
    ///
    /// `acquire` is cancelled if the verb should stop. `end` is called while the lease still lasts.
    func run(
        _ acquire: @escaping @Sendable (ZooKeeperClient) async throws -> Lease,
        end: (Ending) async -> Void = { _ in }
    ) async throws -> Ending {
        let group = try GuardedGroup(endsAll: true)
        do {
            let variables = try options.variables
            let client = try await options.connect(
                options.addresses(), timeout: LeasedCommand.sessionTimeout, stop)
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
        timer.setEventHandler { watch.look() }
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
    static var identity: String {
        var buffer = [CChar](repeating: 0, count: 256)
        _ = unsafe gethostname(&buffer, buffer.count - 1)
        let host = buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }
        return "\(String(decoding: host, as: UTF8.self)) (process \(getpid()))"
    }

    /// Returns the znode for a name: one below `folder`, or the one that the user typed as a path.
    static func path(_ name: String, in folder: String) throws -> Path {
        if name.hasPrefix("/") { return try ClientOptions.path(name) }
        let path = Path(folder + "/" + name)
        guard path.isValid else {
            throw ValidationError(
                "\(name.isEmpty ? "''" : name) cannot be a name; write one like backup, or the path of "
                    + "a znode like /app/lock")
        }
        return path
    }
}
