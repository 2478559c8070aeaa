internal import Dispatch
import Messages
internal import ServerDriver
internal import ServerHosts
internal import Synchronization
import SystemCalls

/// The observer of servers in containers: it runs in a container beside them.
///
/// The files, the rules about them and the command of the user stay with this process.
final class ContainedObserver: Observer {
    private struct State {
        var ending: ObserverEnding?
        /// What the observer itself has told about its end.
        var told: ObserverEnding?
        var warnings: [String] = []
        var hasSuccessor = false
        var condition = GuestServer.Condition()
        var isStopped = false
        var wantsSnapshot = false
    }

    /// More warnings than this say nothing new.
    private static let warningsMax = 100
    /// How long the observer may take to end, in seconds.
    private static let endTimeout = 60.0
    /// Exit codes of the engine's client, and of a program that does not know the subcommand.
    private static let missing: Set<Int32> = [64, 126, 127]

    private let state: Mutex<State> = Mutex(State())

    /// Starts the observer of a backup.
    init(_ parts: BackupParts, in container: NetworkContainer) {
        DispatchQueue(label: "observer").async { self.run(parts, container) }
    }

    var ending: ObserverEnding? { state.withLock { $0.ending } }
    func look() -> GuestServer.Condition { state.withLock { $0.condition } }
    func takeSnapshot() { state.withLock { $0.wantsSnapshot = true } }
    func stop() { state.withLock { $0.isStopped = true } }

    func takeWarnings() -> [String] {
        state.withLock { state in
            defer { state.warnings = [] }
            return state.warnings
        }
    }

    func takeSuccessor() -> Bool {
        state.withLock { state in
            defer { state.hasSuccessor = false }
            return state.hasSuccessor
        }
    }

    private func run(_ parts: BackupParts, _ container: NetworkContainer) {
        var program: ContainedProgram
        do throws(LauncherError) {
            program = try container.start(["backup-observer", parts.path])
        } catch { return end(ObserverEnding(code: 1, reason: error.description)) }
        while !state.withLock({ $0.isStopped }) {
            let wantsSnapshot = state.withLock { state in
                defer { state.wantsSnapshot = false }
                return state.wantsSnapshot
            }
            if wantsSnapshot { _ = program.send(ObserverService.snapshotWord) }
            guard let lines = program.lines(milliseconds: 50) else { break }
            lines.forEach(take)
        }
        let (code, complaint, rest) = program.end(seconds: ContainedObserver.endTimeout)
        rest.forEach(take)
        guard !ContainedObserver.missing.contains(code) else {
            return end(
                ObserverEnding(
                    code: 2,
                    reason:
                        "the image of the servers has no program that can do this (\(complaint))",
                    advice: ". Give them the present one: \(run: .roll, "--image", "IMAGE")"))
        }
        end(ObserverEnding(code: code, reason: complaint))
    }

    /// Remembers the end; the reason that the observer has told is better.
    private func end(_ ending: ObserverEnding) {
        state.withLock { state in
            state.condition.isInStep = false
            state.ending = state.told ?? ending
        }
    }

    private func take(_ line: String) {
        let now = Int64(MonotonicClock.seconds() * 1000)
        state.withLock { state in
            switch ObserverMessage(line: line) {
            case .condition(let isInStep, let last, let heard):
                state.condition.isInStep = isInStep
                state.condition.last = last
                state.condition.leaderHeard = heard.map { now - $0 }
            case .warning(let text):
                if state.warnings.count < ContainedObserver.warningsMax {
                    state.warnings.append(text)
                }
            case .successor: state.hasSuccessor = true
            case .ended(let ending): state.told = ending
            case nil: break
            }
        }
    }
}
