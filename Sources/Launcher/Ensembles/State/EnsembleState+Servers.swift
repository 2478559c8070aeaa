// The former servers of an ensemble, and what a spec means for its present ones.

internal import ServerHosts
package import Specs
import Storage

extension EnsembleState {
    var serverFolders: [ServerFolder] {
        spec.map { ServerFolder.all(of: $0, in: folder.path) } ?? []
    }

    /// Returns the keys of zoo.cfg that every server is given, before those of the spec.
    ///
    /// If the operator's credential was lost, the servers keep the digest that they have.
    package func given(of spec: EnsembleSpec) -> [ConfigEntry] {
        let digestKey = OperatorCredential.digestKey
        let digest =
            credential?.digest
            ?? ServerFolder.all(of: spec, in: folder.path).lazy.compactMap {
                $0.configured[digestKey]?.value
            }.first
        guard digest != nil || identity != nil else { return [] }
        return [
            // These are not the defaults; without them, no server could ever be added.
            ("reconfigEnabled", "true"), ("standaloneEnabled", "false"), (digestKey, digest),
            // A file permits a new history; an empty disk alone does not.
            ("aviary.ensemble", identity), ("db.autocreate", identity == nil ? nil : "false"),
        ].compactMap { key, value in value.map { ConfigEntry(key: key, value: $0) } }
    }

    /// The folders of former members, in the order in which they left.
    private var formerFolders: [(version: UInt64, id: Int, name: String)] {
        removed.compactMap { name in
            let parts = name.split(separator: "-")
            let version = UInt64(parts.dropFirst().first ?? "", radix: 16) ?? 0
            return Int(parts.first ?? "").map { (version, $0, name) }
        }.sorted { $0 < $1 }
    }

    /// Their ids, which are never given again.
    var formerIDs: [Int] { formerFolders.map(\.id) }

    /// Returns the newest folder with a former member's files.
    package func formerPlace(of id: Int) -> String? {
        formerFolders.last { $0.id == id }.map { "\(folder.removedPath)/\($0.name)" }
    }

    /// Returns the spec with the present ids of its servers, in place of the ids of former members.
    func meaning(of spec: EnsembleSpec, _ known: EnsembleSpec) -> EnsembleSpec {
        // A start changes no members. `apply` says why it cannot read the spec.
        let places = Places(known, former: former, formerIDs: formerIDs)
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

    /// Saves the spec of a server that leaves.
    ///
    /// So an old spec file that still contains it does not count as edited.
    package mutating func rememberFormer(_ server: ServerSpec) {
        former.removeAll { $0.id == server.id }
        // Drop its zoo.cfg keys: they may contain secrets, and no spec is compared with them.
        var server = server
        server.config = []
        // An earlier release drops the places of the members. Then this tells where to look for one.
        if let known = specs.last {
            let places = Places(known, former: former + [server], formerIDs: formerIDs)
            if places.member(inPlaceOf: server.id) == nil {
                server.succession =
                    server.succession ?? Succession(place: places.place(of: server.id))
                server.succession?.isVacated = true
            }
        }
        former.append(server)
    }

    /// Returns what a spec means for the existing ensemble.
    ///
    /// The ids of former members are replaced by the ids of the servers in their places. If there
    /// is no ensemble yet, the spec is returned as it is.
    package func meaning(of spec: EnsembleSpec) -> EnsembleSpec {
        self.spec.map { meaning(of: spec, $0) } ?? spec
    }

    /// Returns the part of a spec that a start can apply, and the address that only a change can
    /// apply.
    ///
    /// The members must agree on an address of the network before a server listens there.
    package func startable(
        _ spec: EnsembleSpec, known: EnsembleSpec
    ) -> (spec: EnsembleSpec, left: String?) {
        let named = meaning(of: spec, known)
        let other = named.servers.first { server in
            let wanted = named.clientAddress(of: server)
            let found = ServerFolder(server, of: named, in: folder.path).clientAddress
            return (wanted ?? "0.0.0.0") != (found ?? "0.0.0.0")
        }
        guard let other, let address = named.listenAddress(of: other) else { return (spec, nil) }
        return (spec.listening(like: known), address)
    }
}
