import AviaryRecords
import Configuration
import Messages
import Reconciler
import Testing

@testable import EnsemblePlan
@testable import Ensembles
@testable import Specs

/// An operator who keeps one spec file, and edits it while servers are replaced and die.
///
/// Nothing heals between the steps. Even seeds have processes in zones. Odd seeds have hosts, and a
/// supervisor with spares. Half of those have only one spare, and lost hosts come back.
struct MemberWalk {
    struct Failure: Error, CustomStringConvertible { let description: String }

    struct Entry: Equatable {
        var host: String
        var port: Int
        var isObserver = false
    }

    let hasHosts: Bool
    /// The entries by their ids.
    private var file: [Int: Entry] = [:]
    private var earlierFiles: [[Int: Entry]] = []
    /// The id of the server at each entry, by the walk's own account.
    private var servers: [Int: Int] = [:]
    /// The last server of each entry that has none now.
    private var vacated: [Int: ServerSpec] = [:]
    /// The spare host of each repaired entry, until the entry's host is edited.
    private var spares: [Int: String] = [:]
    private let spareCount: Int
    /// The former servers whose hosts are still away.
    private(set) var leftovers: Set<Int> = []
    var record = EnsembleSpec(name: "walk", runtime: .process, config: [], servers: [])
    var former: [ServerSpec] = []
    var dead: Set<Int> = []
    /// The servers that are down, and whose client port another program has.
    var blocked: [Int: Int] = [:]
    var story: [String]
    /// Whether a change has stayed open, and waits for a dead server.
    var isStuck = false
    private var state: UInt64

    init(seed: Int) throws {
        (state, story) = (UInt64(seed) &* 0x9e37_79b9_7f4a_7c15 | 1, ["seed \(seed)"])
        (hasHosts, spareCount) = (seed % 2 == 1, seed % 4 == 3 ? 1 : 12)
        for place in 1...5 { (file[place], servers[place]) = (entry(place), place) }
        record = try spec(file)
    }

    private func entry(_ place: Int) -> Entry {
        Entry(host: hasHosts ? "h\(place)" : "localhost", port: 2180 + place)
    }

    private func spec(_ file: [Int: Entry]) throws -> EnsembleSpec {
        let entries = file.sorted { $0.key < $1.key }.map { id, entry in
            "{id: \(id), host: \(entry.host), role: \(entry.isObserver ? "observer" : "participant"), "
                + (hasHosts ? "" : "zone: z\((id + 1) / 2), dataDir: /d/\(id), ")
                + "ports: {client: \(entry.port), quorum: \(2880 + id), election: \(3880 + id)}}"
        }
        let spares = (1...spareCount).map { "s\($0)" }.joined(separator: ",")
        let text =
            (hasHosts ? "runtime: ssh\nrepair: {spares: [\(spares)]}\n" : "")
            + "servers: [\(entries.joined(separator: ", "))]"
        return try #require(SpecParser.parse(text, file: "", defaultName: "walk").spec)
    }

    mutating func choose<Element>(_ all: [Element]) -> Element {
        state ^= state << 13
        state ^= state >> 7
        state ^= state << 17
        return all[Int(state >> 8) % all.count]
    }

    func check(_ isTrue: Bool, _ rule: String) throws {
        if !isTrue { throw Failure(description: "\(rule):\n" + story.joined(separator: "\n")) }
    }

    private func server(at place: Int) -> ServerSpec? {
        record.servers.first { $0.id == servers[place] }
    }

    private var deadPlaces: [Int] { servers.filter { dead.contains($0.value) }.keys.sorted() }

    mutating func step() async throws {
        let (place, filled) = (choose(Array(1...5)), choose(servers.keys.sorted()))
        if story.count % 3 == 0 { leftovers = [] }
        var (edited, fault) = (file, Fault?.none)
        let edits = ["delete", "port", "role", "host", "earlier", "typo", "twice", "fatal", "cut"]
        switch choose(edits + ["replace", "replace", "repair", "shrink", "grow", "die", "die"]) {
        case "delete": edited[place] = file[place] == nil ? entry(place) : nil
        case "port": edited[place]?.port = choose([2180, 4000, 5000]) + place
        case "role": edited[place]?.isObserver.toggle()
        case "host":
            if hasHosts {
                edited[choose([place] + spares.keys.sorted())]?.host = "new\(story.count)"
            }
        case "earlier": edited = choose(earlierFiles + [file])
        case "typo":
            (edited[filled], fault) = (Entry(host: entry(filled).host, port: 7000), .address)
        case "twice": return try nameTwice(filled)
        case "fatal": return try await applyFatalSetting()
        case "replace": return try await replace(filled, onSpare: false)
        case "repair": return try await replace(deadPlaces.first ?? filled, onSpare: true)
        case "cut": return try await keepTwo()
        case "shrink": return try await shrink()
        case "grow": return try await grow()
        default: return die(servers[filled] ?? 0)
        }
        guard edited.values.count(where: { !$0.isObserver }) >= 3 else { return }
        try await apply(edited, fault)
    }

    private mutating func apply(_ edited: [Int: Entry], _ fault: Fault?) async throws {
        let (before, spec) = (servers, try spec(edited))
        let old = servers.keys.reduce(into: [Int: ServerSpec]()) { $0[$1] = server(at: $1) }
        let name = "apply \(edited.sorted { $0.key < $1.key })"
        guard try await change(name, fault, { try $0.adopt(spec) }) else { return }
        servers = edited.compactMapValues { entry in
            record.servers.first { $0.ports.client == entry.port }?.id
        }
        vacated = vacated.merging(old) { $1 }.filter { servers[$0.key] == nil }
        try check(
            servers.count == edited.count && servers.values.sorted() == record.servers.map(\.id),
            "an entry has got another server")
        for (place, entry) in edited {
            guard let server = server(at: place) else { continue }
            let isHostEdited = entry.host != file[place]?.host || before[place] == nil
            if isHostEdited { spares[place] = nil }
            try check(server.host == spares[place] ?? entry.host, "wrong host")
            try check(
                (server.id == before[place]) == (server.host == old[place]?.host),
                "only another host needs another id, and it always does")
            let named = desired.displacements.first { $0.server == server.id }?.named
            try check(
                (named ?? server.host) == entry.host, "the difference to the file is not told")
            try check(
                server.ports.client == entry.port && server.isObserver == entry.isObserver,
                "wrong port or role")
            try check(
                hasHosts || before[place] != nil || server.dataDir == "/d/\(place)", "wrong folder")
        }
        try check(!desired.isStale(spec) && !desired.isStale(record), "the file counts as edited")
        earlierFiles.append(file)
        file = edited
    }

    /// Deletes all entries but two, of which one is dead.
    private mutating func keepTwo() async throws {
        let living = servers.filter { healthy.contains($0.value) }.keys.min()
        let two = file.filter {
            [deadPlaces.first, living].contains($0.key) && !$0.value.isObserver
        }
        if two.count == 2 { try await apply(two, nil) }
    }

    /// Adds an entry with the id of a replacement.
    private mutating func nameTwice(_ place: Int) throws {
        guard let id = servers[place], id != place, file[place] != nil else { return }
        var (edited, desired) = (file, desired)
        edited[id] = entry(id)
        let spec = try spec(edited)
        try check((try? desired.adopt(spec)) == nil, "entries \(place) and \(id) are both accepted")
    }

    private mutating func replace(_ place: Int, onSpare: Bool) async throws {
        guard let id = servers[place], !onSpare || hasHosts && !healthy.contains(id) else { return }
        let (before, spare) = (record.servers.map(\.id), desired.spares(for: id).first)
        if onSpare { try checkSpare(spare?.host) }
        let isDone = try await change("\(onSpare ? "repair" : "replace") \(id)") {
            guard onSpare, let spare else { return _ = try $0.replace([id]) }
            try $0.replace(id, on: spare)
        }
        guard isDone else { return try check(!onSpare, "a repair is refused") }
        servers[place] = record.servers.map(\.id).first { !before.contains($0) }
        try check(servers.values.sorted() == record.servers.map(\.id), "another server has left")
        guard onSpare, let spare else { return }
        spares[place] = spare.host
        leftovers.insert(id)
    }

    /// Checks that a repair takes a host that is free and back, if the spec names one.
    private func checkSpare(_ host: String?) throws {
        let busy = (record.servers + former.filter { leftovers.contains($0.id) }).map(\.host)
        let named = (1...spareCount).map { "s\($0)" } + servers.keys.compactMap { file[$0]?.host }
        let free = named.filter { !busy.contains($0) }
        try check(
            host.map(free.contains) ?? free.isEmpty, "the spare is \(host ?? "none"), of \(free)")
    }

    private mutating func shrink() async throws {
        let (count, before) = (choose([3, 4]), healthy.count)
        let old = servers.keys.reduce(into: [Int: ServerSpec]()) { $0[$1] = server(at: $1) }
        let voters = old.filter { !$0.value.isObserver }
        guard count < voters.count else { return }
        let isDone = try await change("scale \(count)") { try $0.scale(to: count) }
        try check(isDone && healthy.count == min(before, count), "healthy servers have left first")
        servers = servers.filter { server(at: $0.key) != nil }
        vacated = vacated.merging(old) { $1 }.filter { servers[$0.key] == nil }
        guard before == voters.count else { return }
        let left = voters.filter { servers[$0.key] != nil }
        let zones = [voters, left].map { Set($0.values.map(\.zone)).count }
        try check(zones[0] == zones[1], "a zone has lost its servers")
        try check(
            !hasHosts || left.keys.sorted() == Array(voters.keys.sorted().prefix(count)),
            "the first places have not stayed")
    }

    private mutating func grow() async throws {
        let places = vacated.filter { !$0.value.isObserver }.keys.sorted()
        guard !hasHosts, !places.isEmpty else { return }
        let (before, count) = (record.servers.map(\.id), voterCount + places.count)
        let fault: Fault? = places.count > 1 ? choose([nil, .joinersCollide]) : nil
        guard try await change("scale \(count)", fault, { try $0.scale(to: count) }) else { return }
        for (place, server) in zip(places, record.servers.filter { !before.contains($0.id) }) {
            let last = vacated.removeValue(forKey: place)
            servers[place] = server.id
            try check(
                server.dataDir == last?.dataDir && server.ports.client == last?.ports.client,
                "a vacant place stays empty")
        }
    }

    private mutating func die(_ id: Int) {
        guard healthy.contains(id), (healthy.count - 1) * 2 > voterCount else { return }
        if hasHosts || choose([true, false]) {
            dead.insert(id)
        } else {
            blocked[id] = record.servers.first { $0.id == id }?.ports.client
        }
        story.append("dead: \(dead.sorted()), with a taken port: \(blocked.keys.sorted())")
    }
}
