// The other end of SSHHost: this program on a host. Over ssh it gets commands for files and
// processes. It knows nothing of ensembles; only the launcher does.

import AviaryJute
import Messages
internal import ServerProbes
internal import Specs
internal import Storage
import SystemCalls

/// Answers a launcher until the connection ends.
package struct HostService {
    private let fileSystem = POSIXFileSystem()

    private let locks = LeasedLocks()
    private let other: (HostMessage) throws -> HostMessage?

    /// `other` answers the questions that this service does not know, or returns nil.
    package init(other: @escaping (HostMessage) throws -> HostMessage? = { _ in nil }) {
        self.other = other
    }

    /// Reads questions from standard input, and writes answers to standard output.
    package func run() {
        var buffer: [UInt8] = []
        while true {
            while let question = try? HostMessage.take(from: &buffer) {
                ProcessEnding.reap()
                let bytes = answer(question).bytes
                do { try Descriptor.write(bytes, to: Descriptor.standardOutput) } catch { return }
            }
            let input = [Descriptor.standardInput]
            if Descriptor.wait(toRead: input, seconds: LockLease.seconds).isEmpty {
                locks.releaseAll()
            }
            guard let chunk = try? Descriptor.read(Descriptor.standardInput), !chunk.isEmpty else {
                return
            }
            buffer += chunk
        }
    }

    /// Carries out a question, and returns the answer.
    func answer(_ question: HostMessage) -> HostMessage {
        let words = question.words
        do {
            // The doctor's test file is inside of the named directory.
            let path = (words.dropFirst().first ?? "") + (words.first == "inspect" ? "/" : "")
            let work = { try file(words, question.payload) ?? examine(words) }
            if let answer = try ServiceUser.acting(on: path, work) { return answer }
            if let answer = try server(words) { return answer }
            if let answer = try locks.answer(words) { return HostMessage(words: ["ok"] + answer) }
            if let answer = LocalPorts.shared.answer(words) {
                return HostMessage(words: ["ok"] + answer)
            }
            if let answer = try other(question) { return answer }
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
            guard let id = Int(words[2]), let signal = Signal(name: words[3]) else {
                return nil
            }
            let process = LocalProcess(path: words[1], id: id)
            let unit = SystemdService(path: words[1], id: id)
            let isDone =
                try signal == .terminate && unit.isInstalled ? unit.stop() : process.signal(signal)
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
        case ("boot", 1):
            let boot: ServerFolder.Boot = SystemdService.isThere ? .systemd : .needsRoot
            return HostMessage(words: ["ok", SystemdService.isRunning ? boot.rawValue : ""])
        case ("fitsuser", 2...):
            let obstacle = ServiceUser.obstacle(words[1], data: Array(words.dropFirst(2)))
            return HostMessage(words: ["ok", obstacle].compactMap(\.self))
        case ("touser", 2...), ("toroot", 2...):
            try ServiceUser.hand(
                words[1], data: Array(words.dropFirst(2)), toUser: words[0] == "touser")
            return HostMessage(words: ["ok"])
        case ("dismantle", 3):
            guard let id = Int(words[2]) else { return nil }
            SystemdService(path: words[1], id: id).remove()
            return HostMessage(words: ["ok"])
        default: return nil
        }
    }

    /// Answers the doctor's questions about this machine.
    private func examine(_ words: [String]) -> HostMessage? {
        switch (words.first ?? "", words.count) {
        case ("clock", 1): return HostMessage(words: ["ok", String(WallClock.seconds())])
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
