import Ensembles
import Kubernetes
import ServerProbes
import SpecImport
import Specs
import SystemCalls

/// An ensemble whose members are known, so that a command can ask them.
struct EnsembleHandle {
    let target: EnsembleTarget
    let spec: EnsembleSpec
    /// The files and processes; nil if another tool starts the servers.
    private(set) var own: ManagedEnsemble?

    /// Reads the members, from files or from the servers at typed addresses.
    ///
    /// After a zoo.cfg, the command connects with the TLS and the login in that file.
    init(_ target: EnsembleTarget, credential: String? = nil, forChange: Bool = false) async throws
    {
        self.target = target
        switch target {
        case .managed:
            let found = try target.managed()
            (spec, own) = (found.spec, found)
        case .spec(let read, _): spec = read
        case .addresses(let word):
            spec = try await ExistingServers.running(
                at: word, credential: credential, asTyped: !forChange)
        case .server(let server):
            spec = try server.spec(forChange: forChange)
            ClientSecurity.ofEnvironment = server.securityOfMembers
        }
    }

    var name: String { own?.folder.name ?? spec.name }

    /// Returns the nodes and zones of the servers, if the command runs in one of their pods.
    func placement(down: Set<Int> = []) -> PodPlacement? {
        guard case .server = target else { return nil }
        return Pod.current?.placement(of: spec, down: down)
    }

    /// The administrator's `user:password`; nil if the user must name it.
    var authentication: String? {
        if case .server(let server) = target { return server.authentication }
        return own?.state.credential?.authentication
    }

    /// Asks the servers for their status.
    func look() -> EnsembleStatus { own?.status() ?? .external(spec) }

    /// Checks the status until a condition holds, for at most this many seconds.
    ///
    /// - Returns: The last status, and whether the condition holds for it.
    func wait(
        seconds: Double, until isMet: (EnsembleStatus) -> Bool,
        while goesOn: (EnsembleStatus) -> Bool
    ) -> (isMet: Bool, status: EnsembleStatus) {
        if let own { return own.wait(seconds: seconds, until: isMet, while: goesOn) }
        let begun = MonotonicClock.seconds()
        while true {
            let status = look()
            if isMet(status) { return (true, status) }
            guard MonotonicClock.seconds() - begun < seconds, goesOn(status) else {
                return (false, status)
            }
            MonotonicClock.sleep(milliseconds: 100)
        }
    }
}
