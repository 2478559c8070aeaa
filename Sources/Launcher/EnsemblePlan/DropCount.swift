package import AviaryRecords

/// Adds up the connections of applications that a change drops.
package struct DropCount: Sendable {
    /// The sum; nil if a server does not count, such as one of Apache ZooKeeper.
    package private(set) var total: Int? = 0
    private var counters: [ServerID: Int] = [:]

    /// Begins to count with the next view.
    package init() {}

    /// Adds what the servers have dropped at changes of leader since the last view.
    package mutating func observe(_ view: EnsembleView) {
        for server in view.servers where server.mode != nil {
            guard let counter = server.droppedConnections else {
                // A server that has just lost its leader shows no figures.
                if counters[server.id] == nil { total = nil }
                continue
            }
            total? &+= max(0, counter &- (counters[server.id] ?? counter))
            counters[server.id] = counter
        }
    }

    /// Adds the connections of a server whose process a step has ended.
    package mutating func performed(_ step: ChangeStep, _ view: EnsembleView) {
        guard let id = step.endedServer else { return }
        total? &+= view.server(id)?.connections ?? 0
        counters[id] = 0
    }
}

extension EnsembleView {
    /// The connections of applications to all servers that count them.
    package var connectionCount: Int { servers.reduce(0) { $0 &+ ($1.connections ?? 0) } }

    /// Returns the servers that restart later, if clients can move to one that does not.
    package func serversToAvoid(whileRestarting id: ServerID) -> [ServerID] {
        let others = servers.filter { $0.id != id && isSynced($0.id) }
        let later = others.filter { !$0.isCurrent && !$0.canReload }
        return later.count < others.count ? later.filter(\.steersClients).map(\.id) : []
    }
}
