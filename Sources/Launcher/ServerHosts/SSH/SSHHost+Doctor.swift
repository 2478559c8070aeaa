// The doctor's questions to another host. The answers are judged here.

package import Specs
internal import Storage
import SystemCalls

extension SSHHost {
    package func inspect(_ path: String, measuresSpeed: Bool) -> DirectoryFacts {
        let question = measuresSpeed ? "inspect" : "look"
        guard let answer = try? ask([question, path]) else { return DirectoryFacts(path) }
        return DirectoryFacts(path, words: answer.words)
    }

    package func taken(_ ports: Ports) -> [ServerFacts.TakenPort] {
        let asked = ports.needed
        let names = (try? ask(["taken"] + asked.map { String($0.port) }))?.words ?? []
        return asked.filter { names.contains($0.name) }.map {
            ServerFacts.TakenPort(name: $0.name, port: $0.port)
        }
    }

    package var clock: ClockFact? {
        // Connect first, so that the measured time does not include it.
        connect()
        let asked = WallClock.seconds()
        guard let word = (try? ask(["clock"]))?.words.first, let shown = Double(word) else {
            return nil
        }
        return ClockFact(shown, from: asked, to: WallClock.seconds())
    }
}

extension DirectoryFacts {
    /// The facts as words, to send to another host.
    var words: [String] {
        [
            exists ? "1" : "0", isWritable ? "1" : "0", freeBytes.map { String($0) } ?? "",
            syncMilliseconds.map { String($0) } ?? "", isIdentityDamaged ? "1" : "0",
            identity?.hasHistory ?? false ? "1" : "0",
            identity?.originalExists ?? false ? "1" : "0", identity?.identity?.text ?? "",
        ]
    }

    /// Reads the facts from another host's words.
    ///
    /// If they make no sense, nothing is wrong.
    init(_ path: String, words: [String]) {
        self.init(path)
        guard words.count == 8 else { return }
        exists = words[0] == "1"
        isWritable = words[1] == "1"
        freeBytes = Int64(words[2])
        syncMilliseconds = Double(words[3]).flatMap { 0...1e9 ~= $0 ? $0 : nil }
        isIdentityDamaged = words[4] == "1"
        identity = IdentityCheck.Place(
            path: path, identity: DataIdentity(words[7]), hasHistory: words[5] == "1",
            originalExists: words[6] == "1")
    }
}
