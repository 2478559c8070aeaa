import Formats

/// The options of `aviary cli`, which come before the command.
struct ShellOptions: Equatable {
    /// The connect string from `-server`.
    var servers: String?
    /// The name of an ensemble on this machine, from `-e`.
    var ensemble: String?
    /// The session timeout to ask for, in milliseconds.
    var timeout: Int32 = 30_000
    /// Whether a read-only server without a quorum is acceptable.
    var isReadOnlyAllowed = false
    /// Whether to wait for the first connection as long as the session timeout.
    var waitsForConnection = false
    /// The file with the settings for TLS and the login, from `-client-configuration`.
    var clientConfiguration: String?
    /// Whether a script fails if any of its commands has failed; nil if no option says.
    var isStrict: Bool?
    /// The single command to run; if it is empty, the shell reads commands from its input.
    var command: [String] = []
    /// Whether to print changes of the session's state, as an interactive shell does.
    var showsStates = false

    /// The default connect string, the same as in zkCli.
    static let defaultServers = "localhost:2181"

    static let usage = """
        usage: aviary cli [-server HOST:PORT[,HOST:PORT...][/CHROOT]] [-timeout MILLISECONDS] [-r]
                          [-e ENSEMBLE] [-client-configuration FILE] [-waitforconnection]
                          [-strict | -no-strict] [COMMAND [ARGUMENT...]]
        """

    /// Parses the options, up to the first word that is not an option.
    init(_ arguments: [String]) throws(CommandFailure) {
        var rest = arguments[...]
        while let word = rest.first, word.hasPrefix("-") {
            rest.removeFirst()
            switch word {
            case "-server", "--server", "-s":
                servers = try Self.value(of: word, &rest)
            case "-e", "-ensemble", "--ensemble":
                ensemble = try Self.value(of: word, &rest)
            case "-timeout", "--timeout":
                let text = try Self.value(of: word, &rest)
                guard let count = DurationText.milliseconds(text, bareUnit: 1),
                    let timeout = Int32(exactly: count), timeout > 0
                else {
                    throw CommandFailure(
                        "-timeout takes a number of milliseconds, or a duration such as 30s, not "
                            + "\(text)\n\(Self.usage)",
                        exitCode: 64)
                }
                self.timeout = timeout
            case "-r", "--read-only":
                isReadOnlyAllowed = true
            case "-waitforconnection", "--wait-for-connection":
                waitsForConnection = true
            case "-strict", "--strict":
                isStrict = true
            case "-no-strict", "--no-strict":
                isStrict = false
            case "-client-configuration", "--client-configuration":
                clientConfiguration = try Self.value(of: word, &rest)
            default:
                throw CommandFailure("Unknown option: \(word)\n\(Self.usage)", exitCode: 64)
            }
        }
        command = Array(rest)
    }

    private static func value(
        of option: String, _ rest: inout ArraySlice<String>
    ) throws(CommandFailure) -> String {
        guard let value = rest.popFirst() else {
            throw CommandFailure("\(option) needs a value\n\(usage)", exitCode: 64)
        }
        return value
    }
}
