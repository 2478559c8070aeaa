// A takeover without --services: the operator, or the operator's command, replaces each server.

import Messages
import Runtimes
import ServerHosts
import ServerProbes

/// Lets another party replace a server, and compares the settings of a server of this machine.
struct ManualReplacer: ServerRestarter {
    let product: ServerProduct
    /// The shell command that replaces one server; nil if the operator does it.
    let command: String?

    func restart(_ turn: RollTurn) throws {
        let before = settings(at: turn.place)
        if let command {
            try CommandRestarter(command).restart(turn)
        } else {
            let words = ServerReplacement(of: turn.place, by: product).text
            // The operator ends one server, and may need time for the other one.
            try turn.awaitOperator(
                """
                replace \(turn.subject).
                \(words)
                This command waits until \(product.name) answers. Ctrl-C stops it, and the same again \
                continues
                """
            ) { turn.place.hasServer }
        }
        guard let before, let names = settings(at: turn.place).flatMap(before.differences) else {
            return
        }
        throw LauncherError(
            """
            server \(turn.member.id) has other settings than before: \(names). Nothing more is \
            replaced. Restart it in the folder of the old server, and with the -D options of that \
            one in AVIARY_JVMFLAGS. To go on: \(turn.roll.resume)
            """ as Message)
    }

    private func settings(at place: ProbeAddress) -> RunningSettings? {
        guard product == .aviary else { return nil }
        return LocalServer.find(atClientPort: place.port, of: place.host)
            .flatMap { RunningSettings(of: $0) }
    }
}

extension ProbeAddress {
    /// Whether a server of either product answers here.
    var hasServer: Bool { ProbeAddress.summaries([self])[0].product != nil }
}
