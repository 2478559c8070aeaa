import ArgumentParser
import Ensembles
import Formats
import Messages
import SystemCalls

/// The subcommand `aviary wait --for ready|leader|synced`.
struct WaitCommand: AsyncParsableCommand {
    enum Condition: String, ExpressibleByArgument, CaseIterable {
        case ready, leader, synced
    }

    static let configuration = CommandConfiguration(
        commandName: "wait", abstract: "Wait until an ensemble is ready, or has a leader.",
        discussion: """
            ready: every server serves clients, and all agree on leader, epoch and configuration. \
            leader: there is a leader with a quorum. synced: ready, no server lacks a \
            transaction, and no tree differs. After the timeout the exit code is 69, and the \
            message says what is missing.
            """)

    @OptionGroup var ensemble: TargetOptions
    @OptionGroup var output: OutputOptions

    @Option(name: .customLong("for"), help: "ready, leader or synced.")
    var condition = Condition.ready

    @Option(
        name: .long, parsing: .unconditional,
        help: "The maximum wait: 2m, or seconds. Default: 60.", transform: TimeSpan.seconds)
    var timeout = 60.0

    func run() async throws {
        try await Program.run {
            let end = MonotonicClock.seconds() + timeout
            let found = try await resolve(until: end)
            let interruption = Interruption()
            var progress = Progress()
            let (isMet, status) = found.wait(seconds: end - MonotonicClock.seconds()) {
                missing($0) == nil
            } while: {
                progress.update("waiting, \(missing($0)?.plainText ?? "")")
                return !interruption.hasCome
            }
            progress.finish()
            if output.json {
                Program.show(status.json().adding([JSONValue.Field("met", .bool(isMet))]).text)
            } else if isMet {
                Program.show(
                    "\(found.name) \(condition == .leader ? "has a leader" : "is \(condition.rawValue)")"
                )
            }
            for server in status.servers where isMet && server.isAtUnknownPort {
                Program.note("server \(server.id) is not checked: its client port is unknown")
            }
            guard !isMet else { return }
            if interruption.hasCome {
                throw LauncherError(.interrupted, "interrupted. To keep waiting: '\(run: .wait)'")
            }
            let details: Message =
                found.own == nil
                ? "'\(run: .status, ShellWord.quoted(found.target.word))'"
                : "'\(run: .status)' and '\(run: .logs)'"
            throw LauncherError(
                .unreachable,
                "\(found.name) is not \(condition == .leader ? "led" : condition.rawValue) "
                    ++ "after \(Int(timeout)) s: \(missing(status) ?? "a server is late"). "
                    ++ "Details: \(details)")
        }
    }

    /// Servers at typed addresses tell their members only when they have a quorum.
    private func resolve(until end: Double) async throws -> EnsembleHandle {
        while true {
            do { return try await ensemble.resolve() } catch let error as LauncherError {
                guard case .addresses = try ensemble.target(), MonotonicClock.seconds() < end,
                    [.unreachable, .unanswered].contains(error.code)
                else { throw error }
                MonotonicClock.sleep(milliseconds: 200)
            }
        }
    }

    /// Returns what is missing for the condition; nil if the condition holds.
    private func missing(_ status: EnsembleStatus) -> Message? {
        switch condition {
        case .ready: return status.missing.map { Message($0) }
        case .leader:
            if status.leader != nil || status.hasUnseenLeader { return nil }
            return status.whyUnknown ?? "there is no leader: \(status.quorum.text)"
        case .synced:
            if let missing = status.missing { return Message(missing) }
            guard let leader = status.leader else {
                return status.hasUnseenLeader ? nil : "there is no leader"
            }
            let behind = status.servers.filter {
                !$0.isAtUnknownPort && ($0.lag(behind: leader) ?? 1) > 0
            }
            return behind.isEmpty
                ? status.treeDifference()
                : behind.map { "server \($0.id) lags behind" as Message }.joined(separator: ", ")
        }
    }
}
