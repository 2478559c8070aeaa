// The former servers of an ensemble, and what a spec means for its present ones.

internal import ServerHosts
package import Specs
package import Storage

extension EnsembleFolder {
    /// Returns the spec with the present ids of its servers, in place of the ids of former members.
    func meaning(of spec: EnsembleSpec, _ known: EnsembleSpec) -> EnsembleSpec {
        // A start changes no members. `apply` says why it cannot read the file or the spec.
        let places = Places(known, former: (try? readFormerServers()) ?? [], formerIDs: formerIDs)
        return ((try? places.read(spec).spec) ?? spec).naming(known)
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
    func readFormerServers() throws(StorageError) -> [ServerSpec] {
        guard let bytes = try AtomicFile.read(formerPath, in: POSIXFileSystem()) else { return [] }
        return EnsembleRecord.spec(String(decoding: bytes, as: UTF8.self), name: name).servers
    }

    /// Saves the spec of a server that leaves.
    ///
    /// So an old spec file that still contains it does not count as edited.
    package func rememberFormer(_ server: ServerSpec) throws(StorageError) {
        var kept = EnsembleSpec(
            name: name, runtime: .process, config: [], servers: try readFormerServers())
        kept.servers.removeAll { $0.id == server.id }
        // Drop its zoo.cfg keys: they may contain secrets, and no spec is compared with them.
        var server = server
        server.config = []
        // An earlier release drops the places of the members. Then this tells where to look for one.
        if let known = (try? loadWanted() ?? load()) ?? nil {
            let places = Places(known, former: kept.servers + [server], formerIDs: formerIDs)
            if places.member(inPlaceOf: server.id) == nil {
                server.succession =
                    server.succession ?? Succession(place: places.place(of: server.id))
                server.succession?.isVacated = true
            }
        }
        kept.servers.append(server)
        try LauncherFile.write(EnsembleRecord.text(of: kept), to: formerPath)
    }

    /// Returns what a spec means for the existing ensemble.
    ///
    /// The ids of former members are replaced by the ids of the servers in their places. If there
    /// is no ensemble yet, the spec is returned as it is.
    package func meaning(of spec: EnsembleSpec) -> EnsembleSpec {
        guard let known = (try? load()) ?? nil else { return spec }
        return meaning(of: spec, known)
    }
}
