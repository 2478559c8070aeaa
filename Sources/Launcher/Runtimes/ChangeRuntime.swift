// The one switch that makes the runtime of a change.

package import AviaryClient
import AviaryRecords
import EnsemblePlan
package import Ensembles
import Reconciler
package import Specs
import SystemCalls

/// A real runtime with all that a change needs beside it: a store, sessions, a lock and advice.
protocol ChangeRuntime: ServerRuntime, ChangeAdvice {
    var ensembleStore: any EnsembleStore { get }
    /// The client addresses of the ensemble, before and after the change, and the credential.
    var access: EnsembleAccess { get }
    /// Whether every participant, as last observed, supports a hand-over to a named leader.
    var canHandOver: Bool { get }

    /// Begins a change; no other change can begin until `end`.
    func begin() throws

    /// Returns the change that undoes a move which has failed; nil if no server is lost on its way.
    ///
    /// `shutOut` is a server that is up to date, but serves no new clients.
    func wayBack(_ view: EnsembleView, shutOut: ServerID?) throws -> WayBack?

    /// Ends the change after success or failure.
    func end()

    /// Calls `note` once when one of Aviary's servers leads; nil if that is not worth watching.
    func watchLead(_ note: @escaping @Sendable () -> Void) -> LeadWatch?
}

extension ChangeRuntime {
    var canHandOver: Bool { true }

    func wayBack(_ view: EnsembleView, shutOut: ServerID?) throws -> WayBack? { nil }

    func watchLead(_ note: @escaping @Sendable () -> Void) -> LeadWatch? { nil }
}

/// The change that brings a server back to its old address, and leaves all others where they are.
struct WayBack {
    let server: ServerID
    /// Whether the server has no old address, and so leaves again.
    var isNew = false
    let spec: EnsembleSpec
    let target: ChangeTarget
}

/// The ensemble that a change is about.
package enum ChangeTarget {
    /// An ensemble of this launcher; `lock` is set if the caller holds it since it read the spec.
    case hosted(EnsembleFolder, binary: String, lock: ChangeLock?)
    /// Servers that another tool starts; `authentication` is the `user:password` that may change them.
    case external(authentication: String?, roll: ExternalRoll?)

    func runtime(to desired: EnsembleSpec, _ settings: ChangeSettings) throws -> any ChangeRuntime {
        let tell = { settings.tell(.note($0)) }
        switch self {
        case .hosted(let folder, let binary, let lock):
            let store = try FolderStore(folder, to: desired, holding: lock, tell: tell)
            let runtime = try HostedRuntime(store, binary: binary)
            runtime.dropsPlainClients = settings.dropsPlainClients
            runtime.acceptsUnreached = settings.isOutageAccepted
            runtime.triesClients = settings.triesClients
            return runtime
        case .external(let authentication, let roll):
            roll?.prepare(settings)
            return try ExternalRuntime(
                desired, authentication.map(OperatorCredential.init), rolling: roll,
                spec: settings.specFile, tell: tell)
        }
    }
}

extension ConnectString {
    /// Creates a list of the client addresses of these servers.
    package init(of servers: [ServerSpec], in spec: EnsembleSpec) throws {
        let places = Set(
            servers.map { server in
                let host = spec.clientHost(of: server)
                return ServerAddress(host: KnownAddresses[host] ?? host, port: server.ports.client)
                    .description
            })
        try self.init(places.sorted().joined(separator: ","))
    }
}
