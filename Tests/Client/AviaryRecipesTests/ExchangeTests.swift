import AviaryClient
import AviaryRecipes
import Foundation
import Testing

private let server = ProcessInfo.processInfo.environment["AVIARY_TEST_EXCHANGES"]

/// The side of Swift in `Tests/Interop/client/test_exchanges.py`: it reads a task in each line, and prints its result.
@Test(.enabled(if: server != nil))
func `recipes do what the partner of other libraries asks for`() async throws {
    var options = ZooKeeperClient.Options()
    options.allowsReadOnly = true
    let client = try await ZooKeeperClient.connect(to: try #require(server), options: options)
    let partner = Partner(client: client)
    while let line = readLine() {
        var result: String
        do {
            result = try await partner.perform(line.split(separator: " ").map(String.init))
        } catch let error as RecipeError where error.code == .timedOut {
            result = "no"
        } catch {
            result = "\(error)"
        }
        FileHandle.standardOutput.write(Data("\n= \(result)\n".utf8))
    }
    await partner.client.close()
}

/// A client that performs tasks such as `queue put /a x`.
private actor Partner {
    nonisolated let client: ZooKeeperClient
    private var leases: [String: Lease] = [:]
    private var presences: [String: Presence] = [:]
    private var members: [String: DoubleBarrier] = [:]

    init(client: ZooKeeperClient) { self.client = client }

    func perform(_ words: [String]) async throws -> String {
        let (task, path, word) = (words[0], words[1], words.count > 2 ? words[2] : "")
        switch task {
        case "take", "try": return try await take(path, word, isPatient: task == "take")
        case "free": await leases.removeValue(forKey: path)?.release()
        case "join":
            presences[path] = try await group(words).join(as: word)
        case "leave": await presences.removeValue(forKey: path)?.leave()
        case "members":
            for try await all in group(words).members
            where all.map(\.name).joined(separator: ",") == word {
                break
            }
        case "register":
            let instance = ServiceInstance(
                name: "shop", id: word, address: "host-\(word)", port: 80, payload: "from-\(word)")
            presences[path] = try await registry(path).register(instance)
        case "instances":
            for try await all in registry(path).instances(of: "shop") {
                let found = all.map {
                    "\($0.id)@\($0.address ?? ""):\($0.port ?? 0)=\($0.payload ?? "")"
                }
                if found.joined(separator: ",") == word { break }
            }
        case "add": return String(try await counter(path, word).add(Int64(words[3]) ?? 0))
        case "value": return String(try await counter(path, word).value())
        case "put": try await queue(path, word).put(Array(words[3].utf8))
        case "get": return String(decoding: try await queue(path, word).take(), as: UTF8.self)
        case "replace":
            let value = ConfigurationValue(client, Path(path))
            return "\(try await value.replace(try await value.current(), with: Array(word.utf8)))"
        case "see":
            for try await value in ConfigurationValue(client, Path(path)).changes
            where value?.text == word {
                break
            }
        case "copy":
            for try await copy in TreeCache(client, Path(path)).changes
            where copy.values.contains(where: { $0.text == word }) {
                break
            }
        case "look": return try await look(Path(path), word)
        default: return try await meet(task, Path(path), Int(word) ?? 0)
        }
        return "yes"
    }

    /// Returns the first answer of a recipe, without waiting for another one.
    private func look(_ path: Path, _ kind: String) async throws -> String {
        let value = ConfigurationValue(client, path)
        switch kind {
        case "value": return try await value.current()?.text ?? "none"
        case "changes":
            for try await first in value.changes { return first?.text ?? "none" }
            return "cancelled"
        default:
            return try await DistributedLock(client, path).contenders().first?.identity ?? "none"
        }
    }

    private func take(_ path: String, _ kind: String, isPatient: Bool) async throws -> String {
        let limit: Duration? = isPatient ? nil : .zero
        func lock(_ names: LockNames, _ mode: LockMode) async throws -> Lease {
            try await DistributedLock(client, Path(path), names: names).acquire(mode, within: limit)
        }
        leases[path] =
            switch kind {
            case "write": try await lock(.curatorReadWrite, .exclusive)
            case "read": try await lock(.curatorReadWrite, .shared)
            case "kazoo-write": try await lock(.kazoo, .exclusive)
            case "kazoo-read": try await lock(.kazoo, .shared)
            case "selector":
                try await LeaderElection(client, Path(path), names: .curatorSelector)
                    .lead(within: limit)
            case "kazoo-election":
                try await LeaderElection(client, Path(path), names: .kazoo).lead(within: limit)
            default: try await LeaderElection(client, Path(path)).lead(within: limit)
            }
        return "yes"
    }

    private func meet(_ task: String, _ path: Path, _ count: Int) async throws -> String {
        let barrier = DistributedBarrier(client, path)
        switch task {
        case "close": try await barrier.close()
        case "open": return try await barrier.open() ? "yes" : "no"
        case "peek": try await barrier.wait(within: .milliseconds(100))
        case "pass": try await barrier.wait()
        case "enter":
            let member = DoubleBarrier(client, path, memberCount: count)
            members["\(path)"] = member
            try await member.enter()
        case "exit": try await members.removeValue(forKey: "\(path)")?.leave()
        default: return "unknown task"
        }
        return "yes"
    }

    private func group(_ words: [String]) -> GroupMembership {
        GroupMembership(client, Path(words[1]), names: words.last == "kazoo" ? .kazoo : .curator)
    }

    private func registry(_ path: String) -> ServiceRegistry {
        ServiceRegistry(client, Path(path)) {
            Array(try JSONEncoder().encode($0))
        } decode: {
            try JSONDecoder().decode(ServiceInstance.self, from: Data($0))
        }
    }

    private func counter(_ path: String, _ kind: String) -> SharedCounter {
        let formats: [String: SharedCounter.Format] = [
            "long": .curator, "shared": .curatorSharedCount, "kazoo": .kazoo,
        ]
        return SharedCounter(client, Path(path), format: formats[kind] ?? .curator)
    }

    private func queue(_ path: String, _ kind: String) -> DistributedQueue {
        DistributedQueue(client, Path(path), names: kind == "kazoo" ? .kazoo : .curator)
    }
}
