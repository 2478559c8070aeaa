import ArgumentParser
import Ensembles
import Formats
import Messages
import ServerCore
import Specs

/// The subcommand `aviary secret`.
struct SecretCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "secret", abstract: "Show and replace the secrets of an ensemble.",
        subcommands: [Status.self, Rotate.self, Off.self], defaultSubcommand: Status.self)

    /// The options of the subcommands that change a secret.
    struct Options: ParsableArguments {
        @OptionGroup var ensemble: EnsembleOptions
        @OptionGroup var output: OutputOptions

        @Option(
            name: .long, parsing: .unconditional,
            help: "How long to wait for the servers: 2m, or seconds. Default: 120.",
            transform: TimeSpan.seconds)
        var timeout = 120.0

        func changeServersSecret(isOff: Bool) throws {
            let folder = try ensemble.find().runningFolder()
            let interruption = Interruption()
            let changed = try ChangeLock.holding(folder, for: "secret") {
                var rotation = try SecretRotation(folder) { Program.note($0) }
                return try rotation.changeServersSecret(isOff: isOff)
            }
            var progress = Progress()
            let reason = changed.awaitSecret(.complete, seconds: timeout) {
                progress.update(
                    "waiting until every client has had time to get its new session password")
                return !interruption.hasCome
            }
            progress.finish()
            if interruption.hasCome, reason != nil {
                throw LauncherError(
                    .interrupted, "interrupted. The servers go on by themselves: \(run: .secret)")
            }
            if let reason {
                throw LauncherError(.unreachable, "the change is not complete: " ++ reason)
            }
            show(changed, output)
        }
    }

    struct Status: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Show whether the servers require their secret from each other.")

        @OptionGroup var ensemble: EnsembleOptions
        @OptionGroup var output: OutputOptions

        func run() throws { try Program.run { show(try ensemble.find(), output) } }
    }

    struct Rotate: ParsableCommand {
        enum Kind: String, ExpressibleByArgument, CaseIterable {
            case servers, administrator
            case recoveryKey = "recovery-key"
        }

        static let configuration = CommandConfiguration(
            commandName: "rotate", abstract: "Replace a secret while clients work.",
            discussion: """
                servers: the secret by which the servers know each other; clients reconnect and keep \
                their sessions. administrator: the administrator's password. recovery-key: the key \
                that seals the ensemble's record. After an interruption, the same command continues.
                """)

        @Argument(help: "servers, administrator or recovery-key.")
        var kind: Kind

        @OptionGroup var options: Options

        func run() throws {
            try Program.run {
                guard kind != .servers else { return try options.changeServersSecret(isOff: false) }
                let found = try options.ensemble.find()
                let folder = found.folder
                try ChangeLock.holding(folder, for: "secret") {
                    guard kind == .administrator else {
                        return try SharedRecord(folder).rotateKey()
                    }
                    var rotation = try SecretRotation(try found.runningFolder()) {
                        Program.note($0)
                    }
                    try rotation.changePassword()
                }
                let file = kind == .administrator ? folder.credentialPath : folder.recoveryKeyPath
                let text: Message =
                    kind == .administrator
                    ? "The administrator's new password is in \(file). The former one no longer works."
                    : "The new recovery key is in \(file). Save it in a safe place. Other machines that "
                    ++ "operate \(folder.name) need it: \(run: .attach, "SPEC", "--key", "FILE")"
                options.output.show(
                    .fields(["ensemble": .string(folder.name), "file": .string(file)]),
                    Program.text(text))
            }
        }
    }

    struct Off: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "off", abstract: "Let the servers work without their secret.",
            discussion: """
                Apache ZooKeeper and Aviary 0.4 do not know the secret, so type this before you go \
                back to them. Every program that reaches the quorum ports can then act as a server. \
                'aviary secret rotate servers' turns the secret on again.
                """)

        @OptionGroup var options: Options

        func run() throws { try Program.run { try options.changeServersSecret(isOff: true) } }
    }

    private static func show(_ ensemble: ManagedEnsemble, _ output: OutputOptions) {
        let answers = ensemble.secretAnswers()
        let isOff = ensemble.isSecretOff || ensemble.state.secret == nil
        let words = answers.map { answer in
            guard answer.hasAnswered else { return "no answer" }
            guard answer.knowsSecrets else { return "older release" }
            guard let phase = answer.phase else { return "another secret" }
            return isOff ? phase == .complete ? "off" : "turning off" : phase.rawValue
        }
        let isRequired = !isOff && answers.allSatisfy { $0.phase ?? .accepted >= .required }
        let table = TextTable(columns: [
            .init(title: "ID", rank: 0, isNumber: true, cells: answers.map { String($0.server) }),
            .init(title: "SECRET", rank: 0, cells: words),
        ])
        let summary: Message =
            isRequired
            ? "The servers of \(ensemble.folder.name) require their secret from each other."
            : isOff
                ? "The secret is off. To turn it on: \(run: .secretRotate, "servers")"
                : "Not all servers are known to require the present secret. To see why: \(run: .doctor)"
        let rows = zip(answers, words).map {
            JSONValue.fields(["id": .integer($0.server), "secret": .string($1)])
        }
        output.show(
            .fields([
                "ensemble": .string(ensemble.folder.name), "required": .bool(isRequired),
                "servers": .list(rows),
            ]),
            (table.lines(width: nil) + ["", Program.text(summary)]).joined(separator: "\n"))
    }
}
