import Dispatch
import EnsembleDoctor
import Ensembles
import ServerDriver
import ServerHosts
import Synchronization
import SystemCalls

/// Lets the doctor examine an ensemble in containers or on other hosts, and tells its console the findings.
///
/// A host that does not answer can delay an examination for a minute. So examinations have a thread of
/// their own, and nothing waits for it.
final class RelayedExamination: Sendable {
    private static let secondsBetween = 30.0

    private let folder: EnsembleFolder
    private let server: Int
    private let port: Int
    private let thread = DispatchQueue(label: "doctor")
    private let state = Mutex<(isRunning: Bool, begunAt: Double?)>((false, nil))
    private let watched = Atomic(false)

    /// Prepares the examinations; `server` has the console at `port`.
    init(of folder: EnsembleFolder, for server: Int, at port: Int) {
        self.folder = folder
        self.server = server
        self.port = port
    }

    /// Whether the console has said since the last question that a page shows the findings.
    var isWatched: Bool { watched.exchange(false, ordering: .relaxed) }

    /// Begins an examination, unless one runs or the last one is recent.
    func renew() {
        let now = MonotonicClock.seconds()
        let isDue = state.withLock { state in
            let isRecent = state.begunAt.map { now - $0 < Self.secondsBetween } ?? false
            guard !state.isRunning, !isRecent else { return false }
            state = (true, now)
            return true
        }
        guard isDue else { return }
        thread.async { [self] in
            examine()
            state.withLock { $0.isRunning = false }
        }
    }

    private func examine() {
        // A console believes only an administrator. Without this credential, it keeps what its servers
        // notice.
        guard let state = try? folder.state, let credential = state.credential,
            let spec = state.spec,
            // The port may have got TLS since the last time.
            let files = spec.servers.first(where: { $0.id == server })
                .map({ ServerFolder($0, of: spec, in: folder.path) }),
            let findings = OwnExamination.findings(of: spec, in: folder)
        else { return }
        // Another program can have taken the port of a stopped server, and must get no password.
        guard ConsolePlace.ports(of: [files]) == [port] else { return }
        let answer = AdminLine.line(to: port, of: files).post(
            ToldFindings(findings).json, to: ToldFindings.path,
            authentication: credential.authentication)
        if answer?[ToldFindings.watchedField] == .bool(true) {
            watched.store(true, ordering: .relaxed)
        }
    }
}
