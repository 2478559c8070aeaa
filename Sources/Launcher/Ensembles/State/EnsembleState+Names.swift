// The words by which an operator names a server: its id, the id of its entry, or its host.

package import Messages
package import Specs

/// A server that has left its ensemble.
package struct Departure: Equatable, Sendable {
    package let id: Int
    /// The server in its place; nil if there is none.
    package let successor: ServerSpec?

    package var text: String {
        "Server \(id) has left the ensemble"
            + (successor.map { ", and server \($0.id) on \($0.host) has its place" } ?? "")
    }
}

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

    /// Returns the server that a word means for a command that stops, removes or replaces it.
    ///
    /// The id of a server that has left keeps its meaning. So does its host, until another server
    /// runs there.
    package func server(exactly word: String) throws(LauncherError) -> Int {
        if let id = Int(word) { return id }
        let gone = formerIDs.compactMap { id in former.first { $0.id == id } }
        guard try !requireSpec().hasHost(word),
            let last = gone.last(where: { $0.host.lowercased() == word.lowercased() })
        else { return try server(named: word) }
        return last.id
    }

    /// Whether a server with this id, or on this host, has left.
    package func hasLost(_ word: String) -> Bool {
        Int(word).map { departure(of: $0) != nil }
            ?? former.contains { $0.host.lowercased() == word.lowercased() }
    }

    /// Returns what has become of a server; nil unless it has left.
    package func departure(of id: Int) -> Departure? {
        guard let spec, !specs.flatMap(\.servers).contains(where: { $0.id == id }),
            formerIDs.contains(id) || former.contains(where: { $0.id == id })
        else { return nil }
        let places = Places(wanted ?? spec, former: former + spec.servers, formerIDs: formerIDs)
        return Departure(id: id, successor: places.member(inPlaceOf: id))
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
