/// What starts the servers of an ensemble: the key `runtime` of a spec.
package enum RuntimeKind: String, CaseIterable, Sendable {
    /// The launcher starts processes of this machine.
    case process
    /// The launcher starts containers of this machine's engine.
    case docker
    /// The launcher starts processes of other hosts, over ssh.
    case ssh
    /// Another tool starts the servers. The launcher changes only the members.
    case external
}
