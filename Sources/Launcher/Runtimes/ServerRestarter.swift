// How a roll restarts one server that another tool has started: by a command, or by the operator.

package import AviaryRecords
internal import EnsemblePlan
internal import Messages
import Reconciler
internal import ServerHosts
package import ServerProbes
internal import SystemCalls

/// The way in which an ``ExternalRoll`` restarts one server.
package protocol ServerRestarter {
    /// Prepares the first restart; the roll holds its lock.
    func begin(_ roll: ExternalRoll) throws
    /// Restarts a server, and returns when the restart was detected.
    func restart(_ turn: RollTurn) throws
    /// Cleans up after all servers have restarted.
    func finish(_ roll: ExternalRoll)
}

extension ServerRestarter {
    package func begin(_ roll: ExternalRoll) throws {}
    package func finish(_ roll: ExternalRoll) {}
}

/// The server whose turn it is, and the waits for its restart.
package struct RollTurn {
    package let roll: ExternalRoll
    package let member: Member
    /// Its client address.
    package let place: ProbeAddress
    let watch: RestartWatch
    private let step: ChangeStep
    private let role: ObservedServer.Mode?

    /// Begins to watch the server.
    init(
        _ roll: ExternalRoll, _ member: Member, at place: ProbeAddress, _ step: ChangeStep,
        role: ObservedServer.Mode?
    ) {
        self.roll = roll
        self.member = member
        self.place = place
        self.step = step
        self.role = role
        watch = RestartWatch(place)
    }

    /// Names the server in a request to the operator, after the word "restart" or "replace".
    package var subject: String {
        let role =
            switch role {
            case .leader?: ", which is the leader"
            case .follower?: ", which is a follower"
            case .observer?: ", which is an observer"
            case nil: ""
            }
        return "server \(member.id) now\(role), on \(roll.host(of: member)) "
            + "(clients at \(place.text))"
    }

    /// Reports that the roll waits for this server.
    package func tick() { roll.tell(.awaiting(step, lag: nil)) }

    /// Shows a request, and waits without a timeout until the server has restarted and `isDone`.
    package func awaitOperator(_ request: String, until isDone: () -> Bool = { true }) throws {
        roll.tell(.note(Message(request)))
        while !watch.hasSeenRestart || !isDone() {
            if roll.isInterrupted() { throw ChangeFailure.interrupted }
            tick()
            MonotonicClock.sleep(milliseconds: 20)
        }
    }

    /// Waits until the server of a completed command has restarted.
    package func awaitRestart() throws {
        let begun = MonotonicClock.seconds()
        while !watch.hasSeenRestart {
            guard MonotonicClock.seconds() - begun < roll.seconds else {
                throw LauncherError(
                    """
                    the command succeeded, but after \(Int(roll.seconds)) s server \(member.id) at \
                    \(place.text) still answers as before: it was not restarted. Nothing more is \
                    restarted. Correct the command: it must restart the server with the id \
                    $AVIARY_ID. To go on: \(roll.resume)
                    """ as Message)
            }
            // The restart is seen a moment later. Until then, this server would be named as one
            // that must still be restarted.
            if roll.isInterrupted(), MonotonicClock.seconds() - begun > 2 {
                throw ChangeFailure.interrupted
            }
            tick()
            MonotonicClock.sleep(milliseconds: 10)
        }
    }
}

/// Asks the operator to restart each server.
package struct OperatorRestarter: ServerRestarter {
    package init() {}

    package func restart(_ turn: RollTurn) throws {
        try turn.awaitOperator(
            "restart \(turn.subject). This command waits until it has restarted. Ctrl-C stops it")
    }
}

/// Runs a shell command, with `AVIARY_ID`, `AVIARY_HOST` and `AVIARY_CLIENT` in its environment.
///
/// An interruption does not stop a command that already runs.
package struct CommandRestarter: ServerRestarter {
    private let command: String

    package init(_ command: String) { self.command = command }

    package func restart(_ turn: RollTurn) throws {
        let (roll, id) = (turn.roll, turn.member.id)
        let variables =
            [
                "AVIARY_ID=\(id)", "AVIARY_HOST=\(roll.host(of: turn.member))",
                "AVIARY_CLIENT=\(turn.place.text)",
            ] + (roll.product.map { ["AVIARY_PRODUCT=\($0)"] } ?? [])
        let lock = roll.lockDescriptor
        var isSaid = false
        let result = ShellCommand.run(command, variables, holding: lock, seconds: roll.seconds) {
            turn.tick()
            guard !isSaid, roll.isInterrupted() else { return }
            isSaid = true
            roll.tell(.note("interrupted: waiting until the command for server \(id) has ended"))
        }
        guard result.code != 0 else { return try turn.awaitRestart() }
        let ending =
            switch result.code {
            case CommandResult.tookTooLong:
                "has not exited after \(Int(roll.seconds)) s, and was stopped with all that it had "
                    + "started. It must leave the server in the background"
            case 129..<193: "was killed by signal \(result.code - 128)"
            default: "exited with status \(result.code)"
            }
        let lines = result.output.split(separator: "\n").suffix(20).map { "\n  \($0)" }
        let output =
            lines.isEmpty ? ", and printed nothing" : ":\(lines.joined())\nThat was its output"
        throw LauncherError(
            """
            the command to restart server \(id) \(ending)\(output). Nothing more is restarted. \
            Check server \(id). To go on: \(roll.resume)
            """ as Message)
    }
}
