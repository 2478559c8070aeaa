import Ensembles
import Formats
import Kubernetes
import Supervision

/// What `status` shows below its table: the zones, and the supervisor.
struct StatusDetails {
    private(set) var fields: [JSONValue.Field] = []
    private(set) var lines: [String] = []

    init(_ source: EnsembleHandle, _ status: EnsembleStatus) {
        let down = Set(status.servers.filter { [nil, "read-only"].contains($0.mode) }.map(\.id))
        let spec = source.spec
        if let line = spec.zoneSummary(down: down) {
            fields.append(
                .init("criticalZones", .list(spec.criticalZones(down: down).map { .string($0) })))
            if status.quorum.mayFail != nil { lines.append(line) }
        }
        if let placement = source.placement(down: down) {
            fields.append(
                .init("criticalNodes", .list(placement.criticalNodes.map { .string($0) })))
            fields.append(
                .init("criticalZones", .list(placement.criticalZones.map { .string($0) })))
            if status.quorum.mayFail != nil { lines += placement.lines }
        }
        guard let own = source.own else { return }
        fields += Drift(of: own.folder)?.fields ?? []
        let state = SupervisorState(own)
        fields.append(.init("supervisor", state.json))
        if own.spec.isSupervised || state.pid != nil { lines += state.lines.map(Program.text) }
    }
}
