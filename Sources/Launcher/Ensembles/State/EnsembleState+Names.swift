// The words by which an operator names a server: its id, the id of its entry, or its host.

package import Messages
package import Specs

extension EnsembleState {
    /// Returns the id of the server that a word means.
    ///
    /// The id of a present server keeps its meaning, and an unknown id comes back as it is.
    package func server(named word: String) throws(LauncherError) -> Int {
        guard let spec else { throw folder.removal }
        guard let id = Int(word) else {
            if !spec.hasHost(word),
                let moved = displacements.first(where: {
                    $0.named.lowercased() == word.lowercased()
                })
            {
                throw LauncherError(.misused, "no server runs on \(word): \(moved.text)")
            }
            return try spec.server(on: word)
        }
        guard !specs.flatMap(\.servers).contains(where: { $0.id == id }) else { return id }
        return Places(spec, former: former, formerIDs: formerIDs).member(inPlaceOf: id)?.id ?? id
    }

    /// The servers that are not on the hosts of their entries, by the spec file if it is up to date.
    package var displacements: [Displacement] {
        guard spec?.runtime == .ssh, let found = try? DesiredState(self).displacements,
            !found.isEmpty
        else { return [] }
        guard let standing = specStanding, standing.changes.isEmpty else { return found }
        return standing.displacements
    }

    /// Returns the servers that a spec would leave on other hosts than it names.
    package func displacements(in file: EnsembleSpec) -> [Displacement] {
        guard spec?.runtime == .ssh, let desired = try? DesiredState(self) else { return [] }
        return SpecStanding("", file, desired).displacements
    }
}

extension EnsembleSpec {
    package func hasHost(_ host: String) -> Bool {
        servers.contains { $0.host.lowercased() == host.lowercased() }
    }

    /// Returns the id of the only server on a host.
    package func server(on host: String) throws(LauncherError) -> Int {
        let found = servers.filter { $0.host.lowercased() == host.lowercased() }
        if found.count == 1 { return found[0].id }
        throw LauncherError(
            .misused,
            found.isEmpty
                ? "\(host) is neither the id nor the host of a server of \(name); '\(run: .status)' shows them"
                : "the servers \(found.idText) run on \(host): name one by its id")
    }
}
