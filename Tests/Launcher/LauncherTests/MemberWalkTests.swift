// An operator keeps one spec file, and edits it while servers are replaced and die. Nothing heals
// between the steps. WALKS=10000 runs more seeds.

import AviaryRecords
import Configuration
import Foundation
import Messages
import Reconciler
import Testing

@testable import EnsemblePlan
@testable import Ensembles
@testable import Runtimes
@testable import ServerHosts
@testable import Specs

private struct Entry: Equatable {
    var port: Int
    var isObserver = false
}

private struct Walk {
    /// The entries by their ids.
    ///
    /// The last digit of a client port is the id of its entry.
    private var file = Dictionary(
        uniqueKeysWithValues: (1...5).map { ($0, Entry(port: 2180 + $0)) })
    private var earlierFiles: [[Int: Entry]] = []
    private var record: EnsembleSpec
    private var former: [ServerSpec] = []
    private var dead: Set<Int> = []
    private var state: UInt64
    private(set) var story: [String] = []

    init(seed: Int) throws {
        state = UInt64(seed) &* 0x9e37_79b9_7f4a_7c15 | 1
        record = try Walk.spec(file)
    }

    private static func spec(_ file: [Int: Entry]) throws -> EnsembleSpec {
        let entries = file.sorted { $0.key < $1.key }.map { id, entry in
            "{id: \(id), role: \(entry.isObserver ? "observer" : "participant"), dataDir: /d/\(id), "
                + "ports: {client: \(entry.port), quorum: \(2880 + id), election: \(3880 + id)}}"
        }
        let text = "servers: [\(entries.joined(separator: ", "))]"
        return try #require(SpecParser.parse(text, file: "", defaultName: "walk").spec)
    }

    private mutating func choose<Element>(_ all: [Element]) -> Element {
        state ^= state << 13
        state ^= state >> 7
        state ^= state << 17
        return all[Int(state >> 8) % all.count]
    }

    /// The id of the server at each entry, as a client would tell it by its port.
    private var servers: [Int: Int] {
        Dictionary(record.servers.map { ($0.ports.client % 10, $0.id) }) { first, _ in first }
    }

    private var healthy: [Int] {
        record.servers.filter { !$0.isObserver && !dead.contains($0.id) }.map(\.id)
    }

    mutating func step() async throws {
        let (place, id) = (choose(Array(1...5)), choose(record.servers.map(\.id)))
        var edited = file
        switch choose(["delete", "port", "role", "earlier", "replace", "replace", "scale", "die"]) {
        case "delete": edited[place] = file[place] == nil ? Entry(port: 2180 + place) : nil
        case "port": edited[place]?.port = choose([2180, 4000, 5000]) + place
        case "role": edited[place]?.isObserver.toggle()
        case "earlier": edited = choose(earlierFiles + [file])
        case "replace": return try await replace(id)
        case "scale": return try await scale()
        default:
            let voters = record.servers.count { !$0.isObserver }
            if healthy.count(where: { $0 != id }) * 2 > voters { dead.insert(id) }
            return story.append("dead: \(dead.sorted())")
        }
        guard edited.values.count(where: { !$0.isObserver }) >= 3 else { return }
        earlierFiles.append(file)
        file = edited
        try await apply()
    }

    private mutating func apply() async throws {
        let (before, spec) = (servers, try Walk.spec(file))
        guard try await change("apply \(file.sorted { $0.key < $1.key })", { try $0.adopt(spec) })
        else { return }
        let found = record.servers.map { Entry(port: $0.ports.client, isObserver: $0.isObserver) }
        #expect(
            found.sorted { $0.port < $1.port } == file.values.sorted { $0.port < $1.port },
            "\(story)")
        for (place, id) in servers {
            #expect(before[place] ?? id == id, "entry \(place) has got another server: \(story)")
            let folder = record.servers.first { $0.id == id }?.dataDir
            #expect(before[place] != nil || folder == "/d/\(place)", "\(story)")
        }
        #expect(!desired.isStale(spec) && !desired.isStale(record), "\(story)")
    }

    private mutating func replace(_ id: Int) async throws {
        let before = servers
        guard try await change("replace \(id)", { try $0.replace([id]) }) else { return }
        #expect(servers.keys.sorted() == before.keys.sorted(), "\(story)")
        #expect(Set(before.values).subtracting(servers.values) == [id], "\(story)")
    }

    private mutating func scale() async throws {
        let (count, before) = (choose([3, 4]), healthy.count)
        guard count < record.servers.count(where: { !$0.isObserver }) else { return }
        let isDone = try await change("scale \(count)") { try $0.scale(to: count) }
        #expect(isDone && healthy.count == min(before, count), "\(story)")
    }

    private var desired: DesiredState {
        var desired = DesiredState(
            record, replacing: record, formerIDs: former.map(\.id), former: former
        ) { _ in true }
        desired.serving = { [dead, record] in Set(record.servers.map(\.id)).subtracting(dead) }
        return desired
    }

    /// Lets the reconciler make a change; returns false if it refuses, and then nothing has changed.
    private mutating func change(_ name: String, _ edit: (inout DesiredState) throws -> Void)
        async throws -> Bool
    {
        story.append(name)
        var desired = desired
        try edit(&desired)
        let (wanted, old) = (desired.spec, try record.membership())
        let leader = Int64(choose(healthy))
        let down = record.servers.map(\.id).filter(dead.contains).map(Int64.init)
        let ensemble = FakeEnsemble(running(old, leader: leader, dead: down))
        ensemble.dead = Set(down.map { ServerID($0) })
        ensemble.interimClientPorts =
            InterimPorts(from: record, to: wanted) { _ in true }.clientPorts
        var settings = ChangeSettings()
        settings.hasEdits = true
        do { _ = try await ensemble.reconciler(to: try wanted.membership(), settings).run() } catch
        {
            #expect(!down.isEmpty, "\(error): \(story)")
            #expect(
                ensemble.view.committed == old && !ensemble.isDesiredSaved, "\(error): \(story)")
            return false
        }
        #expect(ensemble.view.committed?.members == (try wanted.membership()).members, "\(story)")
        former += record.servers.filter { old in !wanted.servers.contains { $0.id == old.id } }
        record = EnsembleRecord.spec(EnsembleRecord.text(of: wanted), name: wanted.name)
        #expect(healthy.count * 2 > record.servers.count { !$0.isObserver }, "\(story)")
        return true
    }
}

@Test func `a change of members does what the file says, whatever has happened before`()
    async throws
{
    for seed in 1...(ProcessInfo.processInfo.environment["WALKS"].flatMap { Int($0) } ?? 60) {
        var walk = try Walk(seed: seed)
        for _ in 0..<12 { try await walk.step() }
    }
}
