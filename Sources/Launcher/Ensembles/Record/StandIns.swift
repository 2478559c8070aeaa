// Finds the present servers that an old spec means, after some of its servers were replaced.

internal import ServerHosts
package import Specs
package import Storage

/// The members that a spec means by the ids of former members.
///
/// An id is never given again. So a spec that still names a removed server means the server that
/// replaced it. This needs no record: the spec's ids of former members belong to the members that
/// the spec does not name.
struct Replacements: Equatable {
    /// The id of the member, by the id in the spec.
    private(set) var ids: [Int: Int] = [:]

    /// Matches servers with the same settings first, then servers with the same role, then the
    /// others.
    ///
    /// `formerIDs` are in the order in which the servers left; new ids are in the order in which
    /// servers joined.
    init(_ spec: EnsembleSpec, _ known: EnsembleSpec, formerIDs: [Int]) {
        let (named, members) = (Set(spec.servers.map(\.id)), Set(known.servers.map(\.id)))
        let former = formerIDs.compactMap { id in
            members.contains(id) ? nil : spec.servers.first { $0.id == id }
        }
        var free = known.servers.filter { !named.contains($0.id) }
        let likenesses: [(ServerSpec, ServerSpec) -> Bool] = [
            { $0.isSet(like: $1) && $0.zone == $1.zone && $0.priority == $1.priority },
            { $0.isSet(like: $1) }, { $0.isObserver == $1.isObserver }, { _, _ in true },
        ]
        for isAlike in likenesses {
            for server in former where ids[server.id] == nil {
                guard let place = free.firstIndex(where: { isAlike(server, $0) }) else { continue }
                ids[server.id] = free.remove(at: place).id
            }
        }
    }
}

extension ServerSpec {
    /// Whether a spec says the same about both servers, except for their addresses and directories.
    fileprivate func isSet(like other: ServerSpec) -> Bool {
        isObserver == other.isObserver && group == other.group && weight == other.weight
            && config.ordered(like: other.config) == other.config
    }

    /// Returns this server of a spec as the member that has replaced the `former` one.
    ///
    /// The member keeps its addresses and directories. A value in the spec is an edit only if the
    /// former server had another one.
    func meaning(_ member: ServerSpec, former: ServerSpec?) -> ServerSpec {
        let former = former ?? self
        var server = self
        func keep<Value: Equatable>(_ path: WritableKeyPath<ServerSpec, Value>) {
            if server[keyPath: path] == former[keyPath: path] {
                server[keyPath: path] = member[keyPath: path]
            }
        }
        server.id = member.id
        keep(\.host)
        keep(\.zone)
        keep(\.listen)
        keep(\.dataDir)
        keep(\.dataLogDir)
        keep(\.ports.client)
        keep(\.ports.quorum)
        keep(\.ports.election)
        // A service that only one of them has was added or removed since.
        for (_, service) in Ports.services {
            guard let port = server.ports[keyPath: service], port == former.ports[keyPath: service],
                let own = member.ports[keyPath: service]
            else { continue }
            server.ports[keyPath: service] = own
        }
        return server
    }
}

extension EnsembleSpec {
    /// Returns the spec with the present ids of its servers, and the ids that were replaced.
    ///
    /// An id of a former member without a replacement stays as it is.
    func renumbered(
        like known: EnsembleSpec, formerIDs: [Int], former: [ServerSpec]
    ) -> (spec: EnsembleSpec, standIns: Replacements) {
        // A spec that only counts its servers names no ids.
        let standIns = Replacements(self, known, formerIDs: isCount ? [] : formerIDs)
        guard !standIns.ids.isEmpty else { return (self, standIns) }
        var spec = self
        for place in spec.servers.indices {
            let server = spec.servers[place]
            guard let id = standIns.ids[server.id],
                let member = known.servers.first(where: { $0.id == id })
            else { continue }
            spec.servers[place] = server.meaning(
                member, former: former.first { $0.id == server.id })
        }
        spec.servers.sort { $0.id < $1.id }
        return (spec, standIns)
    }
}

extension EnsembleFolder {
    /// Returns the spec with the present ids of its servers, in place of the ids of former members.
    func meaning(of spec: EnsembleSpec, _ known: EnsembleSpec) -> EnsembleSpec {
        guard spec.servers.map(\.id) != known.servers.map(\.id) else { return spec.naming(known) }
        return spec.renumbered(like: known, formerIDs: formerIDs, former: formerServers).spec
            .naming(known)
    }

    /// Returns a sentence about the difference if a spec has other servers than the ensemble; nil
    /// if it has the same.
    package func servers(of spec: EnsembleSpec, differFrom known: EnsembleSpec) -> String? {
        let named = meaning(of: spec, known)
        guard named.runtime == known.runtime, named.servers.map(\.id) != known.servers.map(\.id)
        else { return nil }
        let wanted = spec.isCount ? "\(spec.servers.count) servers" : spec.servers.idText
        return "\(name) has the servers \(known.servers.idText), and the spec has \(wanted)."
    }

    // The file with the specs of former servers; older releases do not know this file and leave it
    // alone.
    private var formerPath: String { path + "/former" }

    /// The specs of the servers that have left, as they were then; for some, only the id is known.
    var formerServers: [ServerSpec] {
        guard let bytes = (try? AtomicFile.read(formerPath, in: POSIXFileSystem())) ?? nil else {
            return []
        }
        return EnsembleRecord.spec(String(decoding: bytes, as: UTF8.self), name: name).servers
    }

    /// Saves the spec of a server that leaves.
    ///
    /// So an old spec file that still contains it does not count as edited.
    package func rememberFormer(_ server: ServerSpec) throws(StorageError) {
        var kept = EnsembleSpec(name: name, runtime: .process, config: [], servers: formerServers)
        kept.servers.removeAll { $0.id == server.id }
        // Drop its zoo.cfg keys: they may contain secrets, and no spec is compared with them.
        var server = server
        server.config = []
        kept.servers.append(server)
        try LauncherFile.write(EnsembleRecord.text(of: kept), to: formerPath)
    }

    /// Returns what a spec means for the existing ensemble.
    ///
    /// The ids of former members are replaced by the ids of the servers in their places. If there
    /// is no ensemble yet, the spec is returned as it is.
    package func meaning(of spec: EnsembleSpec) -> EnsembleSpec {
        guard let known = (try? load()) ?? nil else { return spec }
        return spec.renumbered(
            like: known, formerIDs: formerIDs, former: formerServers
        ).spec.naming(known)
    }
}
