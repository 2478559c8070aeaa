/// The place that a server fills.
///
/// An entry of a spec is a place. Its servers come and go, and each one has an id of its own.
package struct Succession: Equatable, Sendable {
    /// The id of the first server in this place.
    package var place: Int
    /// The values in which the launcher had to depart from the entry, such as the host of a spare.
    package var chosen: Set<ServerValue>
    /// For a former server: whether it has left without a successor.
    package var isVacated = false

    package init(place: Int, chosen: Set<ServerValue> = []) {
        (self.place, self.chosen) = (place, chosen)
    }
}

/// A value that a new server cannot always take over from the one that it replaces.
package enum ServerValue: String, CaseIterable, Sendable {
    case host, zone, listen, dataDir, dataLogDir
    case client, quorum, election, admin, secureClient, metrics

    /// Returns the values in which two servers differ.
    package static func differing(_ one: ServerSpec, _ other: ServerSpec) -> Set<ServerValue> {
        Set(allCases.filter { !$0.isSame(one, other) })
    }

    package func isSame(_ one: ServerSpec, _ other: ServerSpec) -> Bool {
        var copy = one
        self.copy(from: other, to: &copy)
        return copy == one
    }

    /// Copies this value.
    ///
    /// A service that only one of the servers has stays as it is.
    package func copy(from source: ServerSpec, to server: inout ServerSpec) {
        func service(_ path: WritableKeyPath<Ports, Int?>) {
            guard server.ports[keyPath: path] != nil, let port = source.ports[keyPath: path] else {
                return
            }
            server.ports[keyPath: path] = port
        }
        switch self {
        case .host: server.host = source.host
        case .zone: server.zone = source.zone
        case .listen: server.listen = source.listen
        case .dataDir: server.dataDir = source.dataDir
        case .dataLogDir: server.dataLogDir = source.dataLogDir
        case .client: server.ports.client = source.ports.client
        case .quorum: server.ports.quorum = source.ports.quorum
        case .election: server.ports.election = source.ports.election
        case .admin: service(\.admin)
        case .secureClient: service(\.secureClient)
        case .metrics: service(\.metrics)
        }
    }
}

extension ServerSpec {
    /// The order of the places, which a replacement does not change.
    package var rank: (place: Int, id: Int) { (succession?.place ?? id, id) }
}
