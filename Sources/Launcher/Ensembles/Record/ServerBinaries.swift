// The binaries or images that the servers of an ensemble are started from.

import Specs

extension EnsembleSpec {
    /// The binaries (or images) of the servers, each with its servers; the most common one comes
    /// first.
    ///
    /// Nil is the launcher's own binary, or the image of the spec.
    var sources: [(name: String?, servers: [Int])] {
        var all: [(name: String?, servers: [Int])] = []
        for server in servers {
            if let place = all.firstIndex(where: { $0.name == server.binary }) {
                all[place].servers.append(server.id)
            } else {
                all.append((server.binary, [server.id]))
            }
        }
        return all.enumerated().sorted {
            ($1.element.servers.count, $0.offset) < ($0.element.servers.count, $1.offset)
        }.map(\.element)
    }

}
