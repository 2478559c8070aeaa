import Ensembles
import Messages
import Synchronization

/// Turns remedies into commands that the user can type.
///
/// If this run is not about the current ensemble, each command must name the ensemble.
enum CommandHints {
    /// The ensemble that this run is about; nil if it is the current one.
    private static let subject = Mutex<String?>(nil)

    /// The subcommands without `-e`, or where it means a new ensemble.
    private static let ofNoEnsemble: Set<Remedy.Subcommand> = [
        .check, .generate, .import, .ls, .purged, .render, .schema, .server, .takeover, .test,
        .tlsSecret,
        .use,
    ]
    /// The subcommands whose first argument is a path, but no spec.
    private static let withPath: Set<Remedy.Subcommand> = [
        .backup, .elect, .history, .lock, .restore, .watch,
    ]
    /// The options by which a command already says what it is about.
    private static let naming: Set<Substring> = [
        "-e", "--ensemble", "-server", "--server", "--spec", "--config", "--data", "--status",
    ]

    /// Records that this run is about the ensemble `name` in `home`.
    static func concern(_ name: String, in home: EnsembleHome) {
        let isCurrent = (try? home.find(nil).name) == name
        subject.withLock { $0 = isCurrent ? nil : name }
    }

    static func text(_ message: Message) -> String {
        text(message, naming: subject.withLock { $0 })
    }

    static func text(_ message: Message, naming ensemble: String?) -> String {
        message.text { remedy in
            let words = remedy.arguments.flatMap { $0.split(separator: " ") }
            // A spec names its ensemble.
            let hasSpec = words.first.map { $0.contains("/") || $0.hasPrefix("SPEC") } ?? false
            guard let ensemble, !ofNoEnsemble.contains(remedy.subcommand),
                !hasSpec || withPath.contains(remedy.subcommand), naming.isDisjoint(with: words)
            else { return remedy.command() }
            return remedy.command(options: ["-e", ensemble])
        }
    }
}
