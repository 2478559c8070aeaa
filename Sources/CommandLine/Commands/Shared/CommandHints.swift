import Ensembles
import Messages
import Synchronization

/// Turns remedies into commands that the user can type.
///
/// If this run is not about the current ensemble, each command must name the ensemble.
enum CommandHints {
    /// The ensemble that this run is about; nil if it is the current one.
    private static let subject = Mutex<String?>(nil)

    /// The subcommands that would mean the current ensemble without `-e`.
    private static let ofOneEnsemble: Set<Remedy.Subcommand> = [
        .add, .apply, .cli, .console, .doctor, .down, .kill, .leader, .leaderMove, .logs, .pause,
        .plan, .recover, .remove, .replace, .restart, .resume, .roll, .scale, .spec, .start,
        .status, .stop, .supervise, .tlsClient, .tlsRenew, .tlsReplaceCA, .top, .up, .wait,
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
            guard let ensemble, ofOneEnsemble.contains(remedy.subcommand), !hasSpec,
                !words.contains("-e"), !words.contains("--ensemble")
            else { return remedy.command() }
            return remedy.command(options: ["-e", ensemble])
        }
    }
}
