import AviaryRecords
import ServerCore

/// The searches that pages can continue, on the loop of the server.
final class SearchTable {
    /// The most searches; another one ends the one that has waited longest.
    private static let countMax = 8

    private var searches: [(id: String, search: TreeSearch)] = []

    /// Begins a search, and returns its id.
    func begin(_ text: String, _ identities: [Identity], in replica: Replica) -> String {
        if searches.count == SearchTable.countMax { searches.removeFirst().search.end() }
        let id = String(UInt64.random(in: .min ... .max), radix: 36)
        searches.append(
            (id, TreeSearch(for: text, in: replica, credentials: identities)))
        return id
    }

    /// Continues a search; returns nil if there is no such search of this caller.
    func next(
        _ id: String, _ text: String, _ identities: [Identity], in replica: Replica
    ) -> TreeSearch.Slice? {
        guard let place = searches.firstIndex(where: { $0.id == id }),
            searches[place].search.isFor(text, credentials: identities)
        else { return nil }
        let found = searches.remove(at: place)
        guard let slice = found.search.next(replica) else { return nil }
        if !slice.isLast { searches.append(found) }
        return slice
    }
}
