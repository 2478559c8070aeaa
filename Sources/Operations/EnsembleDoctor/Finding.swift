package import Formats
package import Messages

/// A problem, or a risk of one: what is wrong, why it matters, and the command that repairs it.
package struct Finding: Equatable, Sendable {
    /// How serious a finding is.
    package enum Severity: String, Sendable {
        /// The server cannot work, or will not start again.
        case error
        /// The server works, but the problem should be solved.
        case warning
        /// Nothing is wrong, but something is missing that most ensembles need.
        case hint
    }

    /// A repair that `doctor --fix` can make without a risk for data or quorum.
    package enum Repair: Equatable, Sendable {
        /// Write the `myid` file of a server that does not run.
        case writeMyID(server: Int)
        /// Create a missing data directory.
        case makeDirectory(String)
        /// Start a server that does not run.
        case start(server: Int)
        /// Let a paused process continue.
        case resume(server: Int)
        /// Remove the permissions of all other users from a file.
        case makePrivate(String)
        /// Issue the certificates of `tls: auto` that are due.
        case renewCertificates
        /// Stop former servers whose hosts are back.
        case removeLeftovers
    }

    /// The code of the hint about a recent fault.
    package static let incidentCode = "server-incident"

    /// A word for programs, such as `myid-missing`.
    package var code: String
    /// How serious the finding is.
    package var severity: Severity
    /// The server that has the problem; nil if it concerns the whole ensemble.
    package var server: Int?
    /// The problem in one sentence.
    package var text: String
    /// The command to type next.
    package var remedy: Message
    /// The repair that `--fix` makes; nil if there is none.
    package var repair: Repair?
    /// Whether the remedy starts a server at once.
    let isStart: Bool

    /// `preparation` is the beginning of the remedy: what the user does before aviary's command.
    init(
        _ code: String, _ severity: Severity, server: Int? = nil, _ text: String,
        preparation: String = "", remedy: Message, repair: Repair? = nil
    ) {
        self.code = code
        self.severity = severity
        self.server = server
        self.text = text
        self.remedy = Message(preparation) ++ remedy
        self.repair = repair
        isStart =
            preparation.isEmpty
            && [.start, .restart, .replace].contains(remedy.remedies.first?.subcommand)
    }

    /// The finding as JSON; Documentation/Reference/LAUNCHER.md lists the fields.
    package var json: JSONValue {
        .fields([
            "code": .string(code), "severity": .string(severity.rawValue),
            "server": JSONValue(server), "text": .string(text), "remedy": .string(remedy.plainText),
            "canFix": .bool(repair != nil),
        ])
    }
}

extension Finding.Severity {
    /// The rank among the findings.
    var rank: Int {
        switch self {
        case .error: 0
        case .warning: 1
        case .hint: 2
        }
    }
}
