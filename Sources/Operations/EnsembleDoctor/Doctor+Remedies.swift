// The commands that repair a finding.

internal import EnsemblePlan
import Formats
internal import ServerHosts
internal import Specs

extension Doctor {
    /// Returns an aviary command that names the ensemble, so that it works in every directory.
    ///
    /// For an ensemble that only a spec file describes, the command names that file. This machine
    /// has no logs and processes of servers that another tool starts.
    func verb(_ text: String) -> String {
        guard let file = facts.specFile else { return "aviary \(text) -e \(facts.ensemble)" }
        let words = text.split(separator: " ", maxSplits: 1).map(String.init)
        guard let first = words.first, ["plan", "apply", "status", "wait", "roll"].contains(first)
        else { return "aviary check \(word(file))" }
        return (["aviary \(first) \(word(file))"] + words.dropFirst()).joined(separator: " ")
    }

    /// Returns a task that no command on this machine can do.
    func byHand(_ task: String) -> String { "# \(task)" }

    /// Returns the command that writes the files of these servers again, from the spec, and starts
    /// them.
    func startAnew(_ servers: [ServerFacts]) -> String {
        let running = servers.filter(\.isRunning)
        let others = servers.filter { !$0.isRunning }
        return [("restart", running), ("start", others)].filter { !$0.1.isEmpty }
            .map { verb("\($0) \(ids($1))") }.joined(separator: " && ")
    }

    /// Returns the command that corrects a key of zoo.cfg on these servers.
    ///
    /// An edit by hand is replaced by the value of the spec; otherwise the spec must be edited.
    func mend(_ key: String, of servers: [ServerFacts], _ edit: String) -> String {
        let edited = servers.filter { $0.editedKeys.contains(key) }
        guard edited.isEmpty else {
            return startAnew(edited) + "   # writes zoo.cfg again, from the spec"
        }
        return editSpec(edit)
    }

    /// Returns the command that edits the spec and then applies it.
    ///
    /// If no spec file describes the ensemble, the command writes one first, under a new name.
    func editSpec(_ edit: String) -> String {
        let editor = "${EDITOR:-vi}"
        if let file = facts.specFile {
            if facts.isPlanned { return "\(editor) \(word(file))   # \(edit)" }
            return byHand("change zoo.cfg on the servers' hosts: \(edit)")
                + "; then \(verb("roll"))"
        }
        let file = facts.specOnRecord ?? "\(facts.ensemble)-now.yaml"
        let spec = facts.specOnRecord == nil ? verb("spec") + " > \(word(file)) && " : ""
        return spec + "\(editor) \(word(file)) && aviary apply \(word(file)) -e "
            + "\(facts.ensemble)   # \(edit)"
    }

    /// Returns the command that puts a new server in the place of one without usable data.
    func replacement(of server: ServerFacts) -> String {
        margin.mayFail == nil
            ? bringBackMajority
            : verb("replace \(server.id)") + "   # the new server copies the data"
    }

    /// The command that brings missing servers back; hosts that do not answer are left to the
    /// operator.
    var bringBack: String {
        guard !facts.isExternal else {
            return verb("status") + "   # start the servers that do not answer"
        }
        // A server with damaged data cannot start. The others bring the majority back.
        let missing = facts.servers.filter {
            $0.mode == nil && $0.unreachable == nil && $0.damage == nil
        }
        let deeds = [
            ("resume", missing.filter(\.isPaused)), ("start", missing.filter { !$0.isRunning }),
        ].filter { !$0.1.isEmpty }
        guard deeds.isEmpty else {
            return deeds.map { verb("\($0) \(ids($1))") }.joined(separator: " && ")
        }
        let damaged = facts.servers.filter { $0.damage != nil }
        if missing.isEmpty, !damaged.isEmpty, margin.mayFail != nil {
            return verb("replace \(ids(damaged))")
        }
        guard missing.isEmpty else {
            return verb("logs \(ids(missing))") + "   # shows why they answer no clients"
        }
        return verb("status") + "   # shows which host does not answer: start it again"
    }

    private func ids(_ servers: [ServerFacts]) -> String {
        servers.map { String($0.id) }.joined(separator: " ")
    }

    /// Quotes a path for use in a command.
    func word(_ path: String) -> String { ShellWord.quoted(path) }
}
