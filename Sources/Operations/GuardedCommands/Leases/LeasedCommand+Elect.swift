// The work of `aviary elect`.

package import AviaryRecipes
package import AviaryRecords
import Messages
import ServerHosts

extension LeasedCommand {
    /// A command that runs for so long has started well.
    private static let longRun = Duration.seconds(10)

    /// Runs the command whenever this host leads the election at `path`, until a signal comes.
    ///
    /// Messages call the election `name`. Returns the exit code.
    package func elect(_ name: String, at path: Path, names: ElectionNames) async throws -> Int32 {
        // At the start the addresses may be wrong. Later the ensemble comes back.
        do { try await source.connect(source.addresses(), stop).close() } catch {
            guard stop.isSet else { throw error }
        }
        var pause = 1
        while !stop.isSet {
            let begun = ContinuousClock.now
            do {
                let ending = try await lead(name, at: path, names: names)
                // This host cannot run the command, and another one should.
                if let code = ending.code, [126, 127].contains(code) { return code }
                if !stop.isSet { note(ending, in: name) }
            } catch {
                if stop.isSet { break }
                guard let failure = LauncherError(forUser: error), failure.code == .unreachable
                else {
                    throw error
                }
                context.note("aviary: \(failure)")
            }
            if ContinuousClock.now - begun > LeasedCommand.longRun { pause = 1 }
            _ = await stop.wait(.seconds(pause))
            pause = min(30, pause * 2)
        }
        return 0
    }

    private func lead(_ name: String, at path: Path, names: ElectionNames) async throws -> Ending {
        try await run { client in
            let election = LeaderElection(
                client, path, names: names, identity: LeasedCommand.identity)
            do throws(RecipeError) { return try await election.lead() } catch {
                throw LeasedCommand.failure(error, "this host cannot take part in \(name)")
            }
        }
    }

    private func note(_ ending: Ending, in name: String) {
        if let loss = ending.loss {
            context.note("aviary: this host no longer leads \(name): \(loss.message)")
        } else if let code = ending.code {
            context.note(
                "aviary: the command exited with code \(code); the next host starts it")
        }
    }
}
