import EnsemblePlan
import Messages
import Specs

/// Which server fills which place, and so what an entry of a spec means.
///
/// An id is never given again. An entry with the id of any server that a place has had means the
/// server that is there now.
struct Places {
    /// What the entries of a spec mean.
    struct Reading {
        /// The spec with the ids of the members.
        ///
        /// An entry whose place is vacant keeps its id.
        var spec: EnsembleSpec
        /// The id of the member, by the other id that its entry has.
        var standIns: [Int: Int] = [:]
    }

    private let known: EnsembleSpec
    /// The servers that have left or are leaving, as they were then.
    private let former: [ServerSpec]
    /// The ids of former servers whose files still exist, in the order in which they left.
    private let formerIDs: [Int]
    /// The id of an earlier server in the same place, by the id of a server.
    private var earlier: [Int: Int] = [:]

    init(_ known: EnsembleSpec, former: [ServerSpec], formerIDs: [Int]) {
        let members = Set(known.servers.map(\.id))
        self.known = known
        self.former = former.filter { !members.contains($0.id) }.sorted { $0.id < $1.id }
        self.formerIDs = formerIDs.filter { !members.contains($0) }
        let all = (self.former + known.servers).sorted { $0.id < $1.id }
        for server in all { earlier[server.id] = server.succession?.place }
        // Earlier releases recorded no places. Their replacements took over host and client port.
        for old in self.former where old.succession?.isVacated != true && known.runtime != .docker {
            let own = place(of: old.id)
            if all.contains(where: { $0.id > old.id && $0.succession?.place == own }) { continue }
            let next = all.first {
                $0.id > old.id && earlier[$0.id] == nil && $0.host == old.host
                    && $0.ports.client == old.ports.client
            }
            if let next { earlier[next.id] = old.id }
        }
    }

    /// Returns the id of the first server in the place of this one.
    func place(of id: Int) -> Int {
        var (place, seen) = (id, Set<Int>())
        while let next = earlier[place], seen.insert(place).inserted { place = next }
        return place
    }

    /// Returns the former servers in the place of this id, the latest one last.
    func predecessors(of id: Int) -> [ServerSpec] {
        let wanted = place(of: id)
        return former.filter { place(of: $0.id) == wanted }
    }

    /// Returns the member in the place of this id.
    func member(inPlaceOf id: Int) -> ServerSpec? {
        let wanted = place(of: id)
        return known.servers.first { $0.id == id }
            ?? known.servers.last { place(of: $0.id) == wanted }
    }

    /// Returns the servers of a member's place, from the last one that had the host of the entry.
    ///
    /// That is only the member, unless a repair or `replace --host` has chosen its host.
    func sinceEntryHost(inPlaceOf member: ServerSpec) -> ArraySlice<ServerSpec> {
        // A successor that was given up has left before its predecessor.
        func turn(_ id: Int) -> (Int, Int) { (formerIDs.lastIndex(of: id) ?? .max, id) }
        let all = predecessors(of: member.id).sorted { turn($0.id) < turn($1.id) } + [member]
        let first = place(of: member.id)
        let last = all.lastIndex { server in
            server.succession.map { !$0.chosen.contains(.host) } ?? (server.id == first)
        }
        return all[(last ?? 0)...]
    }

    /// The last server of each place that has none now, in the order of the places.
    var vacant: [ServerSpec] {
        Set(former.map { place(of: $0.id) }).sorted().filter { member(inPlaceOf: $0) == nil }
            .compactMap { predecessors(of: $0).last }
    }

    /// Returns what a list of entries means; a spec that only counts its servers names no places.
    func read(_ spec: EnsembleSpec) throws(LauncherError) -> Reading {
        var reading = Reading(spec: spec)
        guard !spec.isCount else { return reading }
        if !ChangeMutant.placeNamedTwice.isOn { try checkDistinct(spec) }
        let unrecorded = try unrecordedStandIns(spec)
        for (index, entry) in spec.servers.enumerated() {
            guard let member = member(inPlaceOf: entry.id) ?? unrecorded[entry.id],
                member.id != entry.id
            else { continue }
            reading.spec.servers[index] = meaning(of: entry, member)
            reading.standIns[entry.id] = member.id
        }
        reading.spec.servers.sort { $0.id < $1.id }
        return reading
    }

    /// Returns an entry as the member that has replaced its server.
    ///
    /// The member keeps what the launcher has chosen for it, until the entry has another value than
    /// any former server had. From then on the entry decides, also when it returns to its old value.
    private func meaning(of entry: ServerSpec, _ member: ServerSpec) -> ServerSpec {
        var before = predecessors(of: entry.id)
        if !before.contains(where: { $0.id == entry.id }) { before.insert(entry, at: 0) }
        var chosen = ServerValue.differing(before[0], member)
        if let recorded = member.succession, recorded.place == place(of: entry.id) {
            chosen = recorded.chosen
        }
        var server = entry
        server.id = member.id
        if ChangeMutant.chosenValueLost.isOn { chosen = [] }
        for value in chosen where !entry.isOpen(value.rawValue) {
            var old = before + [member]
            if value == .host, known.runtime == .ssh,
                member.succession?.place == place(of: entry.id)
            {
                // An entry that names the member's host, or one that it has left itself, means it.
                let since = sinceEntryHost(inPlaceOf: member)
                old = (since.count > 1 ? Array(since) : before).filter { $0.host != member.host }
            }
            let isOld = old.contains { value.isSame(entry, $0) }
            if isOld || ChangeMutant.editIgnored.isOn {
                value.copy(from: member, to: &server)
            } else {
                chosen.remove(value)
            }
        }
        server.succession = Succession(place: place(of: entry.id), chosen: chosen)
        return server
    }

    /// Refuses two entries for one place, as when a new entry has the id of a replacement.
    private func checkDistinct(_ spec: EnsembleSpec) throws(LauncherError) {
        let members = Set(known.servers.map(\.id))
        var first: [Int: Int] = [:]
        for id in spec.servers.map(\.id) {
            guard let other = first.updateValue(id, forKey: place(of: id)),
                !members.isSuperset(of: [id, other])
            else { continue }
            let free = ((spec.servers + former).map(\.id) + members + formerIDs).max() ?? 0
            throw LauncherError(
                .wrong,
                "server \(id) has taken the place of server \(other), so both entries of the spec mean "
                    + "one server. For a further server, change the id \(id) in the spec to \(free + 1). "
                    + "Otherwise delete one of the two entries")
        }
    }

    /// Returns the members that an earlier release has put into places with another host or port.
    ///
    /// Only the spec can tell them: they are the members that it does not name.
    private func unrecordedStandIns(_ spec: EnsembleSpec) throws(LauncherError) -> [Int: ServerSpec]
    {
        let entries = formerIDs.compactMap { id in spec.servers.first { $0.id == id } }.filter {
            // On this machine, a replacement has the client port, so a known port leaves no doubt.
            let last = predecessors(of: $0.id).last
            return member(inPlaceOf: $0.id) == nil && last?.succession?.isVacated != true
                && (last == nil || known.runtime != .process)
        }
        guard let lowest = entries.map(\.id).min() else { return [:] }
        let named = Set(spec.servers.map { place(of: $0.id) })
        let hosts = entries.map(\.host) + (known.repair?.spares.map(\.host) ?? [])
        let others = known.servers.filter { member in
            let first = place(of: member.id)
            return first > lowest && earlier[first] == nil && !named.contains(first)
                && (known.runtime != .ssh || hosts.contains(member.host))
        }
        if others.isEmpty { return [:] }
        guard others.count == entries.count || ChangeMutant.readingGuessed.isOn,
            zip(entries, others).allSatisfy({ $0.id < $1.id && $0.isObserver == $1.isObserver })
        else {
            throw LauncherError(
                .wrong,
                "the spec names the former servers \(entries.idText), and not the members "
                    ++ "\(others.idText). An earlier release has not recorded which has replaced which. "
                    ++ "Print the present servers, and edit that file: \(run: .spec)")
        }
        return Dictionary(zip(entries.map(\.id), others)) { first, _ in first }
    }
}
