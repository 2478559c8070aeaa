import ArgumentParser
import EnsembleDoctor
import Ensembles
import Messages
import ServerHosts
import Supervision
import SystemCalls

/// The subcommand `aviary supervise`.
struct SuperviseCommand: AsyncParsableCommand {
    enum Action: String, EnumerableFlag {
        case detach, install, uninstall, clear, background

        static func help(for action: Action) -> ArgumentHelp? {
            switch action {
            case .detach: "Leave the supervisor in the background, until the ensemble is stopped."
            case .install: "Install it as a systemd service that starts at boot."
            case .uninstall: "Remove that service."
            case .clear: "Allow repairs again, after one has failed or the budget was used up."
            case .background: .private
            }
        }
    }

    static let configuration = CommandConfiguration(
        commandName: "supervise", abstract: "Keep an ensemble running, also after a reboot.",
        discussion: """
            The supervisor restarts servers that die. As far as the spec asks for it, it renews \
            certificates, runs the backup, replaces lost servers and moves the leader. The servers do \
            not depend on it: Ctrl-C stops only the supervisor.
            """)

    @Flag var action: Action?

    @OptionGroup var ensemble: EnsembleOptions

    func run() async throws {
        try await Program.run {
            let found = try ensemble.find()
            let service = SupervisorService(found.folder, binary: Program.path)
            let begun = WallClock.milliseconds()
            if [nil, .detach, .install].contains(action) { Upkeep(found.folder).allowSupervisor() }
            switch action {
            case nil, .background: try await supervise(found)
            case .detach:
                Program.show(
                    "The supervisor runs (process \(try SupervisorProcess.start(found.folder, binary: Program.path)))"
                )
                try Upkeep(found.folder).requireBackup(since: begun)
            case .install:
                try service.install()
                Program.show("\(service.name) runs, and starts at each boot")
                if found.spec.backup?.command != nil || found.spec.runtime == .docker {
                    Program.note(
                        "It does not have the variables of this shell. Write those that it needs "
                            + "into \(service.environmentFile)")
                }
                try Upkeep(found.folder).requireBackup(since: begun)
            case .uninstall:
                try service.uninstall()
                Program.show(
                    "\(found.folder.name) has no service now. Its servers stay as they are")
            case .clear:
                // An open attempt goes on.
                try ChangeLock.holding(found.folder, for: "supervise") {
                    _ = try found.folder.store.update {
                        $0.repairs.attempts = []
                        $0.repairs.failure = nil
                    }
                }
                Program.show("The supervisor may repair \(found.folder.name) again")
            }
        }
    }

    /// Whether an upgrade is complete; this process would still copy the old program to hosts.
    private func isReplaced(_ path: String, _ program: FileStatus?) -> Bool {
        FileStatus(path)?.isSameFile(as: program) == false
            && Command.run([path, "--version"]).code == 0
    }

    private func supervise(_ found: ManagedEnsemble) async throws {
        let (interruption, isBackground) = (Interruption(), action == .background)
        let log = SupervisorProcess.logPath(found.folder)
        let say: @Sendable (Message) -> Void = { message in
            // A server that never starts adds lines for ever.
            if isBackground, FileStatus(log)?.size ?? 0 > 8 << 20 {
                Descriptor.overwrite(Descriptor.standardError, with: "")
            }
            Program.note("\(SupervisorState.time) \(message)" as Message)
        }
        let run = SupervisorRun(found, isBackground: isBackground, say: say)
        var last: SupervisorRun.PassResult?
        let program = FileStatus(found.binary)
        repeat {
            let result = await run.pass()
            switch result {
            case .removed: throw found.folder.removal
            case .standby where isBackground: if SupervisorProcess(found.folder) != nil { return }
            case _ where result == last: break
            case .standby:
                say("another supervisor is active. This one takes over when that one stops")
            case .waiting(let reason): say(reason)
            case .allStopped: say("all servers of \(found.folder.name) were stopped, and stay so")
            case .active: say("supervising \(found.folder.name)")
            }
            last = result
            if isReplaced(found.binary, program) {
                say("\(found.binary) is a new program, so this supervisor makes way")
                // After a rollback to 0.1.0, the next supervisor would not do this.
                run.upgradeBackup()
                await run.end()
                // A service manager starts the next one.
                guard isBackground else { throw ExitCode(ExitStatus.interrupted.rawValue) }
                try SupervisorProcess.start(found.folder, binary: found.binary)
                return
            }
        } while !interruption.wait(milliseconds: 500)
        await run.end()
    }
}
