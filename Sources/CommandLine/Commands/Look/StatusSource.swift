import ArgumentParser
import Ensembles
import Specs
import SystemCalls

/// The source of a status: an ensemble of this machine, or servers that aviary did not start.
struct StatusSource {
    /// The ensemble of this machine; nil if aviary does not start the servers.
    let own: ManagedEnsemble?
    /// The servers that aviary did not start; nil for an ensemble of this machine.
    let external: EnsembleSpec?
    let name: String
    /// Asks the servers for their status.
    let look: () -> EnsembleStatus

    /// Looks at servers that aviary did not start.
    init(external spec: EnsembleSpec) {
        own = nil
        external = spec
        name = spec.name
        look = { EnsembleStatus.external(spec) }
    }

    /// Finds the ensemble of a spec or with that name; without `path`, the ensemble of the options.
    init(_ path: String?, _ options: EnsembleOptions) throws {
        if path == nil, let server = OwnServer(options) {
            self.init(external: try server.spec())
            return
        }
        var options = options
        if let path, options.place.isEnsemble(path) {
            self.init(try options.find(path))
            return
        }
        if let path {
            let spec = try SpecFile.read(path)
            if spec.runtime == .external {
                self.init(external: spec)
                return
            }
            options.name = options.name ?? spec.name
        }
        self.init(try options.find(namedIn: path))
    }

    private init(_ found: ManagedEnsemble) {
        own = found
        external = nil
        name = found.folder.name
        look = { found.status() }
    }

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
