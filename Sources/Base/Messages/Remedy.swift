/// A command of aviary that the user can type to mend something, or to see more.
package struct Remedy: Hashable, Sendable {
    /// The subcommands that messages propose.
    package enum Subcommand: String, CaseIterable, Sendable {
        case add, adopt, apply, attach, backup, check, cli, console, doctor, down, elect, generate,
            health
        case clean, history
        case `import`, kill, leader, lock, log, logs, ls, pause, plan, purged, recover, remove,
            render
        case replace, restart, restore, resume, roll, scale, schema, server, snapshot, spec, start
        case status, stop, supervise, takeover, test, top, tree, up, use, wait, watch
        case leaderMove = "leader move"
        case secret
        case secretOff = "secret off"
        case secretRotate = "secret rotate"
        case tlsSecret = "tls secret"
        case tlsClient = "tls client"
        case tlsRevoke = "tls revoke"
        case tlsRenew = "tls renew"
        case tlsReplaceCA = "tls replace-ca"
    }

    package var subcommand: Subcommand
    /// The words behind the subcommand, quoted for a shell; `SPEC` and the like stand for a value.
    package var arguments: [String]

    package init(_ subcommand: Subcommand, _ arguments: [String] = []) {
        self.subcommand = subcommand
        self.arguments = arguments
    }

    /// Returns the command line, with `options` before the arguments.
    package func command(options: [String] = []) -> String {
        (["aviary", subcommand.rawValue] + options + arguments).joined(separator: " ")
    }
}
