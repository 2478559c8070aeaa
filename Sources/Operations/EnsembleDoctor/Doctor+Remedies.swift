// The commands that repair a finding.

internal import EnsemblePlan
internal import Formats
internal import Messages
internal import ServerHosts
internal import ServerProbes

extension Doctor {
    /// Returns an aviary command that names the ensemble, so that it works in every directory.
    ///
    /// For an ensemble that only a spec file describes, the command names that file. This machine
    /// has no logs and processes of servers that another tool starts.
    func command(_ subcommand: Remedy.Subcommand, _ arguments: String = "") -> Message {
        guard let file = facts.specFile else {
            return "\(run: subcommand, arguments, "-e", facts.ensemble)"
        }
        return [.plan, .apply, .status, .wait, .roll].contains(subcommand)
            ? "\(run: subcommand, word(file), arguments)" : "\(run: .check, word(file))"
    }

    /// Returns a command for these servers.
    func command(_ subcommand: Remedy.Subcommand, _ ids: [Int]) -> Message {
        command(subcommand, ids.map(String.init).joined(separator: " "))
    }

    /// Returns a task that no command on this machine can do.
    func byHand(_ task: String) -> Message { "# \(task)" }

    /// Returns the command that writes the files of these servers again, from the spec, and starts
    /// them.
    func startAnew(_ servers: [ServerFacts]) -> Message {
        commands([
            (.restart, servers.filter(\.isRunning)), (.start, servers.filter { !$0.isRunning }),
        ])
    }

    /// Returns the command that corrects a key of zoo.cfg on these servers.
    ///
    /// An edit by hand is replaced by the value of the spec; otherwise the spec must be edited.
    func mend(_ key: String, of servers: [ServerFacts], _ edit: String) -> Message {
        let edited = servers.filter { $0.editedKeys.contains(key) }
        guard edited.isEmpty else {
            // 'restart' does not wait between two servers, and can cost the majority.
            let needsRoll = edited.count > 1 && edited.allSatisfy { $0.mode != nil }
            return (needsRoll ? command(.roll, edited.map(\.id)) : startAnew(edited))
                ++ "   # writes zoo.cfg again, from the spec"
        }
        let isPending = servers.contains { $0.pending.contains { $0.key == key } }
        return isPending ? command(.apply) ++ "   # completes the change" : editSpec(edit)
    }

    /// Returns the command that edits the spec and then applies it.
    ///
    /// If no spec file describes the ensemble, the command writes one first, under a new name.
    func editSpec(_ edit: String) -> Message {
        let editor = "${EDITOR:-vi}"
        if let file = facts.specFile {
            if facts.isPlanned { return "\(editor) \(word(file))   # \(edit)" }
            return byHand("change zoo.cfg on the servers' hosts: \(edit)")
                ++ "; then \(command(.roll))"
        }
        let file = word(facts.specOnRecord ?? "\(facts.ensemble)-now.yaml")
        let spec: Message = facts.specOnRecord == nil ? "\(command(.spec)) > \(file) && " : ""
        return spec ++ "\(editor) \(file) && \(run: .apply, file, "-e", facts.ensemble)   # \(edit)"
    }

    /// Returns the command that puts a new server in the place of one without usable data.
    func replacement(of server: ServerFacts) -> Message {
        margin.mayFail == nil
            ? bringBackMajority
            : command(.replace, [server.id]) ++ "   # the new server copies the data"
    }

    /// The command that brings missing servers back; hosts that do not answer are left to the
    /// operator.
    var bringBack: Message {
        let (command, comment) = wayBack
        return comment.map { "\(command)   # \($0)" } ?? command
    }

    /// The command that lets clients get answers again.
    var bringBackMajority: Message {
        if isDataOfMajorityLost {
            return command(.recover) ++ "   # a majority has lost its data: this says what is left"
        }
        if facts.isInPod {
            return
                "kubectl events --for statefulset/\(facts.ensemble)   # NoQuorum has the reason and the repair"
        }
        // Such a server knows that empty ones keep it from a majority.
        for server in facts.servers where facts.isExternal {
            let reasons = server.warnings.filter { $0.kind == .health }
            if let remedy = reasons.compactMap({ remedy(of: $0, server.id) }).first {
                return remedy
            }
        }
        let recovery: Message
        if facts.isExternal {
            recovery = "\(run: .recover, "--plan", "--data", "zoo.cfg")"
        } else if facts.specFile == nil,
            !isQuorum(without: { $0.hasLostData || $0.unreachable != nil })
        {
            recovery = command(.recover)
        } else {
            return bringBack
        }
        let joint = wayBack.comment == nil ? "   # if" : ". If"
        return "\(bringBack)\(joint) a majority is permanently lost: \(recovery)"
    }

    private var wayBack: (command: Message, comment: String?) {
        if facts.isExternal { return (command(.status), "start the servers that do not answer") }
        // A server with damaged data cannot start. The others bring the majority back.
        let missing = facts.servers.filter {
            $0.mode == nil && $0.unreachable == nil && $0.damage == nil
        }
        let starts = commands([
            (.resume, missing.filter(\.isPaused)), (.start, missing.filter { !$0.isRunning }),
        ])
        guard starts.isEmpty else { return (starts, nil) }
        let damaged = facts.servers.filter { $0.damage != nil }
        if missing.isEmpty, !damaged.isEmpty, margin.mayFail != nil {
            return (command(.replace, damaged.map(\.id)), nil)
        }
        guard missing.isEmpty else {
            return (command(.logs, missing.map(\.id)), "shows why they answer no clients")
        }
        return (command(.status), "shows which host does not answer: start it again")
    }

    /// Joins the commands that have servers.
    private func commands(_ steps: [(Remedy.Subcommand, [ServerFacts])]) -> Message {
        steps.filter { !$1.isEmpty }.map { command($0, $1.map(\.id)) }.joined(separator: " && ")
    }

    /// Quotes a path for use in a command.
    func word(_ path: String) -> String { ShellWord.quoted(path) }
}
