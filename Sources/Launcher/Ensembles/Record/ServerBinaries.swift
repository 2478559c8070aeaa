// The binaries or images that the servers of an ensemble are started from.

package import Specs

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

    /// Lists the binary of each server; nil if all servers have the same one.
    package var mixtureOfBinaries: String? {
        let all = sources
        guard all.count > 1 else { return nil }
        let own =
            runtime == .docker ? image ?? "the image of the spec" : "the launcher's own program"
        return all.map { source in
            let ids = source.servers.map(String.init).joined(separator: ", ")
            return "server\(source.servers.count == 1 ? "" : "s") \(ids): \(source.name ?? own)"
        }.joined(separator: "; ")
    }
}
