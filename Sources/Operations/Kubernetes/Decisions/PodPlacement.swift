import AviaryRecords
import Specs

/// The nodes and zones whose loss would end the quorum.
package struct PodPlacement {
    package let criticalNodes: [String]
    package let criticalZones: [String]
    /// The sentences for `status`.
    package private(set) var lines: [String] = []
    /// Those of them that another placement of the pods could change.
    package private(set) var warnings: [String] = []

    init(_ spec: EnsembleSpec, _ pods: [ServerID: PodEndpoint], down: Set<Int>) {
        func placed(by place: (PodEndpoint) -> String?) -> EnsembleSpec {
            var spec = spec
            for (index, server) in spec.servers.enumerated() {
                spec.servers[index].zone = pods[ServerID(Int64(server.id))].flatMap(place)
            }
            return spec
        }
        let byNode = placed(by: \.node)
        let byZone = placed(by: \.zone)
        criticalNodes = byNode.criticalZones(down: down)
        criticalZones = byZone.criticalZones(down: down)
        lines = [byNode.zoneSummary(down: down, of: "node"), byZone.zoneSummary(down: down)]
            .compactMap(\.self)
        guard spec.servers.count(where: { !$0.isObserver }) >= 3 else { return }
        // Many clusters have only one zone.
        warnings = [
            criticalNodes.isEmpty ? nil : byNode.zoneSummary(down: down, of: "node"),
            criticalZones.isEmpty || byZone.zones.count == 1 ? nil : byZone.zoneSummary(down: down),
        ].compactMap(\.self)
    }
}
