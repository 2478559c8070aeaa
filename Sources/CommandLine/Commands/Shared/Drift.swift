import Ensembles
import Formats

/// Where an ensemble departs from its spec without a step that `apply` would take.
struct Drift {
    /// The servers that the operator has stopped.
    let stopped: [Int]
    var displacements: [Displacement]
    private let isChangeOpen: Bool

    init?(of folder: EnsembleFolder) {
        guard let ensemble = try? ManagedEnsemble(folder) else { return nil }
        (stopped, displacements) = (ensemble.stoppedIDs, ensemble.state.displacements)
        isChangeOpen = ensemble.hasOpenChange
    }

    var fields: [JSONValue.Field] {
        [
            JSONValue.Field("stopped", .list(stopped.map { .integer($0) })),
            JSONValue.Field("displaced", .list(displacements.map(\.json))),
            JSONValue.Field("openChange", .bool(isChangeOpen)),
        ]
    }
}
