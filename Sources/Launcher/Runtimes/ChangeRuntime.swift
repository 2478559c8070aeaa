internal import AviaryClient
internal import AviaryRecords
internal import EnsemblePlan
internal import Ensembles
import Messages
internal import Specs

/// The operations of a change that depend on who runs the servers.
///
/// One implementation is for servers that the launcher runs, the other for servers that another
/// tool starts and stops.
protocol ChangeRuntime: AnyObject {
    /// The client addresses of the ensemble, before and after the change.
    var addresses: ConnectString { get }
    /// The credential that may change the members; nil if everyone may.
    var credential: OperatorCredential? { get }
    /// Whether every participant, as last observed, supports a hand-over to a named leader.
    var canHandOver: Bool { get }
    /// The client ports of new servers until their desired ones are free.
    var interimClientPorts: [ServerID: UInt16] { get }
    /// What to do if the servers refuse the launcher's login.
    var loginAdvice: String { get }

    /// Begins a change; no other change can begin until `end`.
    func begin() throws
    /// Saves the desired state, because the first step follows.
    ///
    /// If the launcher is killed, the next command can continue the change.
    func saveDesired() throws
    /// Restores the previous desired state, because the first step was refused and nothing was
    /// done.
    func dropDesired() throws
    /// Tells what is kept of a change that has failed, and how to continue or abandon it; empty if
    /// nothing is kept.
    var leftover: String { get }
    /// Ends the change after success or failure.
    func end()
    /// Records that the ensemble has reached its desired state.
    func finish() throws
    /// Observes the ensemble.
    func look(committed: Membership?, confirmed: Int64?) -> EnsembleView
    /// Returns the goal in the form that fits the observed ensemble.
    func adapted(_ goal: ChangeGoal, to view: EnsembleView) -> ChangeGoal
    /// Updates the record from the observed state.
    func keep(_ view: EnsembleView) throws
    /// Returns the members that the launcher has no record of: another tool has added them.
    func strangers(in committed: Membership) -> [ServerID]
    /// Starts, stops, restarts or retires a server.
    ///
    /// - Returns: False if another party does this, and the change must wait.
    func perform(_ step: ChangeStep, _ view: EnsembleView) throws -> Bool
    /// Returns the error for a server that takes too long to be up to date, with the command to
    /// type.
    func missing(_ id: ServerID, _ limit: String) -> LauncherError
    /// Returns the address of a server that is not up to date, and its state with a remedy.
    ///
    /// The address is empty if it does not help. Both texts fit into the middle of a sentence.
    func standing(of id: ServerID) -> (place: String, remedy: String)
    /// Returns the error for a step that the leader refuses permanently, with the command to type.
    func refused(_ code: ErrorCode, _ step: ChangeStep) -> LauncherError
    /// Calls `note` once when one of Aviary's servers leads; nil if that is not worth watching.
    func watchLead(_ note: @escaping @Sendable () -> Void) -> LeadWatch?
    /// The command that shows the state of the servers.
    var status: String { get }
    /// Returns the command to type if a step does not end, or if there is no leader.
    func advice(about step: ChangeStep) -> String
}

extension ChangeRuntime {
    // By default the spec lists all members that stay, so any other member is meant to leave.
    func strangers(in committed: Membership) -> [ServerID] { [] }

    var canHandOver: Bool { true }
    var interimClientPorts: [ServerID: UInt16] { [:] }
    var loginAdvice: String { "the same again, after you restarted the servers without that key" }

    /// Returns the error for something that fails because the servers refuse the launcher's login.
    func loginRefused(_ what: String) -> LauncherError {
        LauncherError(.failed, "\(what): \(RefusedLogin.reason). Type: \(loginAdvice)")
    }

    func adapted(_ goal: ChangeGoal, to view: EnsembleView) -> ChangeGoal {
        var goal = goal
        // A leader or voter that does not support hand-overs would keep the old leader.
        goal.handsOver = goal.handsOver && canHandOver
        return goal
    }
    func saveDesired() throws {}
    func dropDesired() throws {}
    var leftover: String { "" }
    func watchLead(_ note: @escaping @Sendable () -> Void) -> LeadWatch? { nil }
    var status: String { "aviary status" }

    func advice(about step: ChangeStep) -> String { commonAdvice(about: step) }

    func commonAdvice(about step: ChangeStep) -> String {
        step == .awaitQuorum
            ? "aviary status, and aviary logs"
            : "aviary status; then aviary apply to continue, or aviary apply --abandon to give the "
                + "change up"
    }
}

extension ConnectString {
    /// Creates a list of the client addresses of these servers.
    init(of servers: [ServerSpec], in spec: EnsembleSpec) throws {
        let places = Set(
            servers.map { server in
                ServerAddress(host: spec.clientHost(of: server), port: server.ports.client)
                    .description
            })
        try self.init(places.sorted().joined(separator: ","))
    }
}
