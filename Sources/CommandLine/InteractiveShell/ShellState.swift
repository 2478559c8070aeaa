import AviaryClient
import AviaryRecords
import NIOConcurrencyHelpers

/// The state of a running shell: the session, the history and the settings.
///
/// Only one task uses it.
final class ShellState {
    /// How many lines `history` shows, in addition to the `history` command itself.
    static let historyShown = 10
    /// How many lines `redo` can find; older lines are removed.
    static let historyMax = 10_000

    let options: ShellOptions
    /// The version that `version` prints.
    let version: String
    let console: any Console
    /// Finds a server that accepts only TLS; the shell calls it when it could not reach any server.
    let findTLS: TLSFinder
    /// Whether to print events.
    ///
    /// The client's event loop reads the value too.
    private let printing = NIOLockedValueBox(true)
    private let dial: Dialer

    /// A function that returns the first server of a connect string that speaks TLS.
    typealias TLSFinder = @Sendable (String) async -> String?
    /// A function that receives the events of a session.
    typealias EventSink = @Sendable (ClientEvent) -> Void
    /// A function that starts a session.
    ///
    /// It prints warnings about the settings to the console.
    typealias Dialer =
        @Sendable (ShellOptions, any Console, ConnectString, @escaping EventSink)
        throws(CommandFailure) -> any ShellSession

    /// The connect string of the session, as the user typed it.
    private(set) var servers: String
    private(set) var session: (any ShellSession)?
    /// The lines typed so far, the oldest first; `historyStart` is the number of the first one.
    private(set) var history: [String] = []
    private(set) var historyStart = 0
    /// Whether the shell ends after the current command.
    var isDone = false
    /// The exit code of the last command.
    var lastExitCode: Int32 = 0

    init(
        options: ShellOptions, version: String, console: any Console,
        findTLS: @escaping TLSFinder,
        dial: @escaping Dialer
    ) {
        self.options = options
        self.version = version
        self.console = console
        self.findTLS = findTLS
        self.dial = dial
        self.servers = options.servers ?? ShellOptions.defaultServers
    }

    /// Whether the shell prints events.
    var printsWatches: Bool {
        get { printing.withLockedValue { $0 } }
        set { printing.withLockedValue { $0 = newValue } }
    }

    /// The number of the next line in the history.
    var lineNumber: Int { historyStart + history.count }

    /// Adds a line to the history.
    func remember(_ line: String) {
        history.append(line)
        if history.count > Self.historyMax {
            history.removeFirst()
            historyStart += 1
        }
    }

    /// Replaces the last line of the history, as `redo` does: the line it ran can be found again.
    func replaceLastLine(by line: String) {
        history[history.count - 1] = line
    }

    /// Returns the current session; fails if there is none or if it has ended.
    func connected() throws(CommandFailure) -> any ShellSession {
        guard let session, !session.current.state.isFinal else {
            throw CommandFailure("Not connected")
        }
        return session
    }

    /// Closes the current session and starts a new one, with other servers or with the same.
    func connect(to servers: String? = nil) async throws(CommandFailure) {
        let text = servers ?? self.servers
        let parsed: ConnectString
        do throws(ZooKeeperError) {
            parsed = try ConnectString(text)
        } catch {
            throw CommandFailure(error.message, exitCode: 64)
        }
        await close()
        self.servers = text
        let console = console
        let printing = printing
        let showsStates = options.showsStates
        session = try dial(options, console, parsed) { event in
            guard printing.withLockedValue({ $0 }) else { return }
            switch event {
            case .watch(let event): console.message(eventText(event))
            case .state(let state) where showsStates || state == .expired:
                console.message(eventText(state))
            case .state, .noServerReached: break
            }
        }
    }

    /// Adds a line to the failure of a command if its cause is a chroot that does not exist.
    func explained(_ failure: CommandFailure) async -> CommandFailure {
        guard failure.message.hasPrefix(CommandFailure.noNodeText), let session,
            let addresses = try? ConnectString(servers), addresses.chroot != .none
        else { return failure }
        do throws(ZooKeeperError) {
            guard try await session.exists("/", watch: .none) == nil else { return failure }
        } catch {
            return failure
        }
        return CommandFailure(
            "\(failure.message)\naviary: \(addresses.missingChrootText)", exitCode: failure.exitCode
        )
    }

    /// Ends the session, which deletes its ephemeral znodes.
    func close() async {
        guard let session else { return }
        await session.close()
        self.session = nil
    }

    /// The state of the session; `.closed` if there is none.
    var sessionState: SessionState { session?.current.state ?? .closed }
}
