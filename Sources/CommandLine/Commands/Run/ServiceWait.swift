import ArgumentParser
import Ensembles
import Messages
import SystemCalls

/// The option of commands that start single servers, and the wait until those serve.
struct ServiceWait: ParsableArguments {
    @Option(
        name: .long, parsing: .unconditional,
        help: "How long to wait until the servers serve: 2m, or seconds. Default: 60.",
        transform: TimeSpan.seconds)
    var timeout = 60.0

    /// Waits until the servers serve clients; returns false if too few others run for that.
    ///
    /// So a stopped ensemble can be started one server after the other.
    @discardableResult
    func require(_ ids: [Int], of ensemble: ManagedEnsemble, _ interruption: Interruption) throws
        -> Bool
    {
        func late(_ status: EnsembleStatus) -> [ServerStatus] {
            status.servers.filter { ids.contains($0.id) && [nil, "read-only"].contains($0.mode) }
        }
        var progress = Progress()
        let (isMet, status) = ensemble.wait(seconds: timeout) {
            late($0).isEmpty
        } while: { status in
            ProcessEnding.reap()
            progress.update("waiting until server \(late(status)[0].id) serves")
            return !interruption.hasCome && late(status).allSatisfy(\.isAwake)
                && status.hasAwakeMajority && !status.isDataOfMajorityLost
        }
        progress.finish()
        guard !isMet, let server = late(status).first(where: { !$0.isAwake }) ?? late(status).first
        else { return true }
        if interruption.hasCome {
            throw LauncherError(
                .interrupted, "interrupted. The servers run, and '\(run: .wait)' waits for them")
        }
        if server.isAwake, !status.hasAwakeMajority {
            Program.note("Server \(server.id) waits for the others: " ++ status.summary)
            return false
        }
        let next: Message =
            server.state == "paused"
            ? "To let it go on: \(run: .resume, server.id)"
            : status.isDataOfMajorityLost ? status.summary : "To see why: \(run: .doctor)"
        let state = server.isAwake ? "runs, but serves no clients" : "is \(server.state)"
        throw LauncherError(.unreachable, "server \(server.id) \(state). " ++ next)
    }
}
