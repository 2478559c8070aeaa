// The other end of RemoteSite: this program on a host. Over ssh it gets commands for files and
// processes. It knows nothing of ensembles; only the launcher does.

internal import AviaryJute
internal import Configuration
import Messages
internal import ServerProbes
internal import Specs
internal import Storage
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Answers a launcher until the connection ends.
package struct HostService {
    private let fileSystem = POSIXFileSystem()

    /// Returns what Aviary makes of the settings of another server.
    private let verdict: (SettingsSource) -> SettingsVerdict

    /// Creates a service that is not running yet.
    ///
    /// `verdict` returns what Aviary makes of the settings of another server.
    package init(
        verdict: @escaping (SettingsSource) -> SettingsVerdict = { _ in SettingsVerdict() }
    ) { self.verdict = verdict }

    /// Reads questions from standard input, and writes answers to standard output.
    package func run() {
        var buffer: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 1 << 16)
        while true {
            while let question = try? HostMessage.take(from: &buffer) {
                ProcessEnding.reap()
                guard HostService.send(answer(question).bytes) else { return }
            }
            let count = Platform.read(STDIN_FILENO, &chunk)
            guard count > 0 else { return }
            buffer += chunk[..<count]
        }
    }

    private static func send(_ bytes: [UInt8]) -> Bool {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = unsafe rest.withUnsafeBytes {
                unsafe write(STDOUT_FILENO, $0.baseAddress, $0.count)
            }
            guard count > 0 else { return false }
            rest = rest.dropFirst(count)
        }
        return true
    }

    /// Carries out a question, and returns the answer.
    func answer(_ question: HostMessage) -> HostMessage {
        let words = question.words
        do {
            if let answer = try file(words, question.payload) { return answer }
            if let answer = try server(words) { return answer }
            if let answer = examine(words) { return answer }
            if let answer = try takeover(words) { return answer }
            return HostMessage(words: ["no", "failed", "unknown command \(words.first ?? "")"])
        } catch let error as StorageError {
            let kind =
                switch error.code {
                case .notFound: "notFound"
                case .permission: "permission"
                case .noSpace: "noSpace"
                default: "failed"
                }
            return HostMessage(words: ["no", kind, error.message])
        } catch let error as LauncherError {
            let kind = error.code == .wrong ? "wrong" : "refused"
            return HostMessage(words: ["no", kind, error.description])
        } catch {
            return HostMessage(words: ["no", "failed", String(describing: error)])
        }
    }

    private func file(_ words: [String], _ payload: [UInt8]) throws -> HostMessage? {
        guard words.count >= 2 else { return nil }
        let path = words[1]
        let number = words.count > 2 ? Int64(words[2]) : nil
        var answer = HostMessage(words: ["ok"])
        switch (words[0], words.count) {
        case ("list", 2): answer.words += try fileSystem.list(path)
        case ("exists", 2): answer.words.append(try fileSystem.exists(path) ? "1" : "0")
        case ("size", 2): answer.words.append(String(try fileSystem.size(of: path)))
        case ("create", 2): _ = try fileSystem.open(path, .replace)
        case ("createprivately", 2): try fileSystem.createPrivately(path)
        case ("mkdirprivately", 2): try fileSystem.makeDirectoryPrivately(path)
        case ("read", 4):
            guard let number, let count = Int(words[3]) else { return nil }
            answer.payload = try fileSystem.open(path, .read)
                .read(at: number, count: min(count, HostMessage.payloadSizeMax))
        case ("write", 3):
            guard let number else { return nil }
            try fileSystem.open(path, .update).write(payload.rawSpan, at: number)
        case ("truncate", 3):
            guard let number else { return nil }
            try fileSystem.open(path, .update).truncate(to: number)
        case ("sync", 2): try fileSystem.open(path, .read).sync()
        case ("rename", 3): try fileSystem.rename(path, to: words[2])
        case ("remove", 2): try fileSystem.remove(path)
        case ("removetree", 2): try FileTree.remove(path, in: fileSystem)
        case ("mkdir", 2): try fileSystem.makeDirectory(path)
        case ("syncdir", 2): try fileSystem.syncDirectory(path)
        case ("free", 2): answer.words.append(String(try fileSystem.freeSpace(at: path)))
        default: return nil
        }
        return answer
    }

    private func server(_ words: [String]) throws -> HostMessage? {
        switch (words.first ?? "", words.count) {
        case ("hello", 1): return HostMessage(words: HostConnection.greeting)
        case ("pid", 2):
            let pid = LocalProcess(path: words[1], id: 0).pid
            return HostMessage(words: ["ok", pid.map { String($0) } ?? "0"])
        case ("usage", 2):
            guard let pid = Int32(words[1]), let usage = ProcessUsage.of(pid) else {
                return HostMessage(words: ["ok"])
            }
            return HostMessage(words: [
                "ok", String(usage.processorSeconds), String(usage.ageSeconds),
                String(usage.residentBytes), usage.isPaused ? "1" : "0",
            ])
        case ("signal", 4):
            guard let id = Int(words[2]), let number = SignalName.number(words[3]) else {
                return nil
            }
            let process = LocalProcess(path: words[1], id: id)
            let unit = SystemdService(path: words[1], id: id)
            let isDone =
                try number == SIGTERM && unit.isInstalled ? unit.stop() : process.signal(number)
            return HostMessage(words: ["ok", isDone ? "1" : "0"])
        case ("start", 4...):
            guard let id = Int(words[2]) else { return nil }
            let unit = SystemdService(path: words[1], id: id)
            if SystemdService.isThere {
                try unit.start(words[3], Array(words.dropFirst(4)))
            } else {
                try SystemdService.requireLastingProcesses()
                let process = LocalProcess(path: words[1], id: id)
                try process.start(words[3], [], adding: Array(words.dropFirst(4)))
            }
            return HostMessage(words: ["ok"])
        case ("dismantle", 3):
            guard let id = Int(words[2]) else { return nil }
            SystemdService(path: words[1], id: id).remove()
            return HostMessage(words: ["ok"])
        default: return nil
        }
    }

    /// Looks at a server that another program has started, replaces it, or completes a replacement
    /// that was killed.
    private func takeover(_ words: [String]) throws -> HostMessage? {
        let looks = ["takeover-look", "takeover-look-accepting"]
        let questions = looks + ["takeover", "takeover-settle", "takeover-forget"]
        guard questions.contains(words.first ?? ""), words.count == 5, let port = Int(words[2])
        else { return nil }
        let product: ServerProduct = words[3] == "apache" ? .apache : .aviary
        let lock = try TakeoverLock(port: port, isCreating: !looks.contains(words[0]))
        return try withExtendedLifetime(lock) {
            let server = try ReplaceableServer(at: ServerPlace(host: words[1], port: port))
            switch words[0] {
            case "takeover": try server.replace(by: product, image: words[4])
            case "takeover-settle": try server.settle(product)
            case "takeover-forget": server.forget()
            default:
                return try look(
                    at: server, product, image: words[4], isAccepting: words[0] == looks[1])
            }
            return HostMessage(words: ["ok"])
        }
    }

    /// Returns what a takeover would do with a server; throws if it cannot be replaced.
    private func look(
        at server: ReplaceableServer, _ product: ServerProduct, image: String, isAccepting: Bool
    ) throws -> HostMessage {
        let standing = try server.standing(for: product, image: image)
        var notes: [String] = []
        if product == .aviary, standing != .done {
            let found = try judge(server, image: image)
            if let reason = found.refusal {
                throw LauncherError(.wrong, "Aviary would not start from its settings: \(reason)")
            }
            try server.checkOptions()
            notes = found.notes
        }
        if standing == .replaceable {
            notes += try server.notesOnStarts(
                for: product, image: image, areAccepted: isAccepting)
        }
        let (word, version) =
            switch standing {
            case .replaceable: ("replace", "")
            case .done: ("done", "")
            case .outdated(let version): ("outdated", version)
            }
        // There can be many notes, and a line has a limit.
        return HostMessage(
            words: ["ok", word, server.account, version],
            payload: Array(notes.joined(separator: "\n").utf8))
    }

    private func judge(_ server: ReplaceableServer, image: String) throws -> SettingsVerdict {
        guard let file = server.configuration else {
            return try server.containerSettings(image: image).map(verdict) ?? SettingsVerdict()
        }
        // The next server has settings of its own.
        defer { for name in ServerEnvironment.optionNames { _ = unsafe unsetenv(name) } }
        // The settings of the old server's command line count, too.
        for variable in server.variables {
            let parts = variable.split(
                separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            _ = unsafe setenv(String(parts[0]), String(parts[1]), 1)
        }
        guard let pid = server.pid else { return verdict(.file(file)) }
        return LocalServer(pid: pid, configuration: file).inItsFolder { verdict(.file(file)) }
    }

    /// Answers the doctor's questions about this machine.
    private func examine(_ words: [String]) -> HostMessage? {
        switch (words.first ?? "", words.count) {
        case ("clock", 1): return HostMessage(words: ["ok", String(MachineProbe.time)])
        case ("inspect", 2), ("look", 2):
            let facts = MachineProbe.inspect(words[1], measuresSpeed: words[0] == "inspect")
            return HostMessage(words: ["ok"] + facts.words)
        case ("taken", 4...5):
            let numbers = words.dropFirst().compactMap { UInt16($0) }.map(Int.init)
            guard numbers.count == words.count - 1 else { return nil }
            var ports = Ports(client: numbers[0], quorum: numbers[1], election: numbers[2])
            if numbers.count == 4 { ports.secureClient = numbers[3] }
            return HostMessage(words: ["ok"] + MachineProbe.taken(ports).map(\.name))
        default: return nil
        }
    }
}
