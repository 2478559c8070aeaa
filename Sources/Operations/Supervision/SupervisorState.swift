import AviaryRecords
import EnsemblePlan
package import Ensembles
package import Formats
package import Messages
import ServerHosts
import SystemCalls

/// Whether a supervisor runs, what it has done last, and why its repairs have stopped.
package struct SupervisorState: Sendable {
    package let pid: Int32?
    /// Who runs the active supervisor, if that is on another machine.
    package let elsewhere: String?
    /// The time and the text of the last event.
    private let last: JSONValue?
    package let repairFailure: String?
    /// Why the supervisor can start no server, and the command that mends it.
    package let lostProgram: (text: String, remedy: Message)?

    package init(_ folder: EnsembleFolder) {
        (pid, elsewhere) = (folder.supervisor?.pid, folder.supervisorElsewhere)
        last = LauncherFile.firstLine(folder.eventPath).flatMap { JSONValue(parsing: $0) }
        repairFailure = folder.repairLedger.failure
        let option = folder.supervisor?.isBackground == true ? "--detach" : "--install"
        lostProgram = folder.lostProgramOfSupervisor.map {
            ("its program \($0) is gone, so it cannot start a server", "\(run: .supervise, option)")
        }
    }

    package var json: JSONValue {
        .fields([
            "running": .bool(pid != nil || elsewhere != nil), "pid": JSONValue(pid.map { Int($0) }),
            "last": last ?? .null, "elsewhere": JSONValue(elsewhere),
            "repairsStopped": JSONValue(repairFailure),
        ])
    }

    /// The lines for `status`.
    package var lines: [Message] {
        let standby = pid == nil ? "" : ". The one on this machine stands by"
        let other = elsewhere.map { Message("The supervisor runs as \($0)\(standby)") }
        let state: Message =
            pid.map { "The supervisor runs (process \($0))" }
            ?? "No supervisor runs. To start one: \(run: .supervise, "--detach")"
        let event = last.map {
            "Its last event, at \($0["time"]?.string ?? ""): \($0["text"]?.string ?? "")" as Message
        }
        let failure = repairFailure.map {
            ("Repairs have stopped: \($0)" as Message).followed(
                by: "To allow them again: \(run: .supervise, "--clear")")
        }
        let lost = lostProgram.map { "But \($0.text). To mend that: \($0.remedy)" as Message }
        return [other ?? state, lost, event, failure].compactMap { $0 }
    }

    /// The present time, as ISO 8601.
    package static var time: String {
        let parts = CalendarDate.parts(milliseconds: WallClock.milliseconds())
        return "\(parts.date)T\(parts.clock)Z"
    }
}

extension EnsembleFolder {
    fileprivate var eventPath: String { path + "/supervisor.json" }
    private var ledgerPath: String { path + "/repairs.json" }

    func noteEvent(_ message: Message) {
        let event = JSONValue.fields([
            "time": .string(SupervisorState.time), "text": .string(message.plainText),
        ])
        try? LauncherFile.write(event.text + "\n", to: eventPath)
    }

    var repairLedger: RepairLedger {
        var ledger = RepairLedger()
        guard FileStatus(ledgerPath) != nil else { return ledger }
        let json = LauncherFile.firstLine(ledgerPath).flatMap { JSONValue(parsing: $0) }
        ledger.attempts = (json?["attempts"]?.elements ?? []).compactMap {
            $0.integer.map(Double.init)
        }
        // Another machine, with another login, can have begun the repair.
        let wanted = (try? loadWanted()).map { EnsembleRecord.text(of: $0) } ?? ""
        ledger.goal = json?["goal"]?.string.map {
            EnsembleRecord.text($0, login: []) == EnsembleRecord.text(wanted, login: [])
                ? wanted : $0
        }
        ledger.failure = json == nil ? "\(ledgerPath) cannot be read" : json?["failure"]?.string
        return ledger
    }

    func save(_ ledger: RepairLedger) throws {
        let json = JSONValue.fields([
            "attempts": .list(ledger.attempts.map { .integer(Int($0)) }),
            "goal": JSONValue(ledger.goal),
            "failure": JSONValue(ledger.failure),
        ])
        try LauncherFile.write(json.text + "\n", to: ledgerPath)
        share()
    }

    /// Lets the supervisor give up its open repair after the present step, and begin no other one.
    package func interruptRepair() throws {
        var ledger = repairLedger
        guard ledger.failure == nil, let wanted = try? loadWanted(),
            ledger.goal == EnsembleRecord.text(of: wanted)
        else { return }
        ledger.failure = "a command has interrupted the last one"
        try save(ledger)
    }

    /// Forgets a failed repair and the used budget; an open attempt goes on.
    package func allowRepairs() throws {
        try exclusively(for: "supervise") {
            var ledger = RepairLedger()
            ledger.goal = repairLedger.goal
            try save(ledger)
        }
    }
}
