// Servers on another host, reached by ssh. Their files are used like local ones. A service at the
// other end (HostService) controls their processes.

import Dispatch
import Formats
package import Messages
package import ServerProbes
package import Specs
package import Storage
internal import Synchronization
package import SystemCalls

/// A host that is reached by ssh.
package final class SSHHost: ServerHost {
    let host: String
    let settings: SSHSettings
    private let state = Mutex<State>(State())
    private let hasHeartbeat = Atomic(false)
    private let files = Mutex<RemoteFileSystem?>(nil)

    private struct State: ~Copyable {
        var connection: HostConnection?
        /// The reason why there is no connection.
        var problem: String?
        var triedAt = -100.0
        /// Whether the last attempt to connect has failed.
        var isDown = false
    }

    package init(_ host: String, _ settings: SSHSettings) {
        self.host = host
        self.settings = settings
    }

    package var fileSystem: any FileSystem {
        files.withLock { files in
            if let known = files { return known }
            let made = RemoteFileSystem(self)
            files = made
            return made
        }
    }
    private var program: HostProgram { HostProgram(nil, settings) }
    package var isRemote: Bool { true }
    package var clientHost: String? { nil }
    package var reservesPorts: PortUse { .elsewhere }
    package var problem: String? { state.withLock { $0.problem } }

    package func home(_ folder: String) -> String {
        let name = folder.split(separator: "/").last.map(String.init) ?? ""
        return "\(settings.directory)/\(name)"
    }

    package func connect() { _ = try? ask(["hello"]) }

    /// Keeps this launcher's locks on the host from expiring, until the program ends.
    func startHeartbeat() {
        guard !hasHeartbeat.exchange(true, ordering: .relaxed) else { return }
        beat(on: DispatchQueue(label: "heartbeat"))
    }

    private func beat(on queue: DispatchQueue) {
        queue.asyncAfter(deadline: .now() + LockLease.seconds / 6) {
            if self.problem == nil { self.connect() }
            self.beat(on: queue)
        }
    }

    /// Nothing is copied to the host for this.
    package var obstacle: String? {
        let result = Command.run(
            HostConnection.ssh(host, settings) + [program.folderCheck], seconds: 10)
        if result.code == 1 { return "\(host): \(result.complaint)" }
        return result.code == 0 ? nil : "\(host) cannot be reached: \(result.complaint)"
    }

    /// Whether the host has this file or folder; nothing is copied to the host for this.
    func has(_ path: String) -> Bool {
        let test = program.command("test -e " + ShellWord.quoted(path))
        return Command.run(HostConnection.ssh(host, settings) + [test], seconds: 10).code == 0
    }

    /// Sends a question to the host, and returns the answer without its first word.
    package func ask(_ words: [String], _ payload: [UInt8] = [], seconds: Double = 30)
        throws(StorageError) -> HostMessage
    {
        let place = words.count > 1 ? words[1] : host
        let result: Result<HostMessage, LauncherError> = state.withLock { state in
            do throws(LauncherError) {
                return .success(try exchange(&state, words, payload, seconds))
            } catch {
                return .failure(error)
            }
        }
        switch result {
        case .failure(let error):
            throw StorageError(
                .inputOutput, "cannot be reached (\(error.description))", path: place,
                advice: "run the command again when \(host) answers")
        case .success(var answer):
            guard answer.words.first == "ok" else {
                let code: StorageError.Code =
                    switch answer.words.dropFirst().first {
                    case "notFound": .notFound
                    case "permission": .permission
                    case "noSpace": .noSpace
                    case "refused", "wrong": .refused
                    default: .inputOutput
                    }
                throw StorageError(code, answer.words.last ?? "", path: "\(host):\(place)")
            }
            answer.words.removeFirst()
            return answer
        }
    }

    private func exchange(
        _ state: inout sending State, _ words: [String], _ payload: [UInt8], _ seconds: Double
    ) throws(LauncherError) -> HostMessage {
        let now = MonotonicClock.seconds()
        if state.connection == nil {
            // Many questions can follow each other. Do not let each one wait for a host that is
            // down.
            if let problem = state.problem, now - state.triedAt < 5 { throw LauncherError(problem) }
            if let problem = state.problem, state.isDown {
                state.triedAt = .infinity
                DispatchQueue(label: "ssh").async { self.probe() }
                throw LauncherError(problem)
            }
            state.triedAt = now
            do throws(LauncherError) {
                state.connection = try HostConnection(host, settings, program: program)
                state.problem = nil
            } catch {
                (state.problem, state.isDown) = (error.description, true)
                // The attempt may have taken longer than the pause after it.
                state.triedAt = MonotonicClock.seconds()
                throw error
            }
        }
        do throws(LauncherError) {
            let question = HostMessage(words: words, payload: payload)
            guard let answer = try state.connection?.ask(question, seconds: seconds) else {
                throw LauncherError("the connection is lost")
            }
            return answer
        } catch {
            state.connection = nil
            state.problem = "\(host): \(error.description)"
            state.triedAt = MonotonicClock.seconds()
            throw error
        }
    }

    /// Finds out whether a host that was down answers again, while no question waits for it.
    private func probe() {
        let isDown = obstacle != nil
        state.withLock {
            ($0.isDown, $0.triedAt) = (isDown, isDown ? MonotonicClock.seconds() : -100)
        }
    }

    /// The path of this program.
    static var ownProgram: String {
        #if canImport(Darwin)
            return OwnProcess.program ?? CommandLine.arguments[0]
        #else
            return "/proc/self/exe"
        #endif
    }

    package func pid(of folder: ServerFolder) -> Int32? {
        guard let answer = try? ask(["pid", folder.path]), let pid = answer.words.first else {
            return nil
        }
        return Int32(pid).flatMap { $0 > 0 ? $0 : nil }
    }

    package func tunnel(to place: ProbeAddress, of folder: ServerFolder) -> [String]? {
        guard !MachineProbe.isHere(host) else { return nil }
        // sshd may forbid the forwarding of ports.
        return command(["admin-passage", "", place.host, String(place.port)], beside: folder)
    }

    package func command(_ words: [String], beside folder: ServerFolder) -> [String] {
        let line = ([program.remotePath] + words).map(ShellWord.quoted).joined(separator: " ")
        // A login can print text, so the output counts only after this line.
        let mark = "aviary-output-begins"
        let filter =
            "\"$@\" | { while IFS= read -r line; do [ \"$line\" = \(mark) ] && exec cat; done; exit 1; }"
        return ["sh", "-c", filter, "sh"] + HostConnection.ssh(host, settings)
            + [program.command("echo; echo \(mark); exec " + line)]
    }

    package func usage(of folder: ServerFolder, _ pid: Int32) -> ProcessUsage? {
        guard let words = try? ask(["usage", String(pid)]).words, words.count == 4,
            let seconds = Double(words[0]), let age = Double(words[1]), let bytes = Int(words[2])
        else { return nil }
        return ProcessUsage(
            processorSeconds: seconds, ageSeconds: age, residentBytes: bytes,
            isPaused: words[3] == "1")
    }

    package func signal(_ signal: Signal, to folder: ServerFolder) throws(LauncherError) -> Bool {
        let id = String(folder.server.id)
        guard let name = signal.name else { return false }
        do throws(StorageError) {
            return try ask(["signal", folder.path, id, name]).words.first == "1"
        } catch {
            // An unreachable host is reported once for all its servers.
            if problem != nil { return false }
            throw LauncherError(error.message)
        }
    }

    package func start(
        _ folder: ServerFolder, _ binary: String,
        _ sockets: [(name: String, socket: PortReservation)]
    ) throws(LauncherError) {
        let server = folder.server
        let variables = ["AVIARY_LOG_LEVEL", "AVIARY_LOG_FORMAT"].compactMap { name in
            ProcessEnvironment[name].map { "\(name)=\($0)" }
        }
        do {
            let program = try installProgram(of: folder)
            _ = try ask(["start", folder.path, String(server.id), program] + variables)
        } catch let error as StorageError where error.code == .refused {
            throw LauncherError("server \(server.id) could not be started: \(error.message)")
        } catch {
            throw LauncherError("server \(server.id) could not be started: \(error)")
        }
    }

    package func dismantle(_ folders: [ServerFolder]) {
        for folder in folders {
            _ = try? ask(["dismantle", folder.path, String(folder.server.id)])
        }
    }
}
