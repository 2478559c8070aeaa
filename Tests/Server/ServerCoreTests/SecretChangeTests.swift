import AviaryRecords
import Configuration
import Testing

@testable import ServerCore

extension ServerSecret {
    static func named(_ name: String) throws -> ServerSecret {
        try ServerSecret(String(repeating: name, count: 32), file: "")
    }
}

/// Servers that exchange reports, and restart from what they have stored.
private struct SecretEnsemble {
    var servers: [SecretChange]
    var down: Set<Int> = []
    /// The servers that know no secrets.
    var old: Set<Int> = []
    var now: Int64 = 0

    init(count: Int) {
        servers = (0..<count).map {
            SecretChange(SecretState(), others: Self.others($0, count), now: 0)
        }
    }

    private static func others(_ own: Int, _ count: Int) -> [ServerID] {
        (0..<count).filter { $0 != own }.map { ServerID(Int64($0)) }
    }

    mutating func restart(_ server: Int) throws {
        let stored = try #require(SecretState(text: servers[server].state.text))
        #expect(stored == servers[server].state)
        servers[server] = SecretChange(stored, others: Self.others(server, servers.count), now: now)
    }

    mutating func want(_ secret: ServerSecret) {
        for server in servers.indices where !old.contains(server) {
            servers[server].want(secret, now: now)
        }
    }

    func canLogIn(_ one: Int, _ other: Int) -> Bool {
        servers[one].state.accepted.contains { $0 != .off && servers[other].state.accepts($0.id) }
    }

    /// Lets a server ask those that are due, and returns how many it has asked.
    @discardableResult
    mutating func step(_ server: Int) -> Int {
        guard !down.contains(server) else { return 0 }
        let asked = servers[server].due(now: now)
        for id in asked where !down.contains(Int(id.rawValue)) {
            let other = Int(id.rawValue)
            let (own, answer) = (servers[server].state.report, servers[other].state.report)
            let isProved = canLogIn(server, other)
            servers[server].heard(isProved ? answer : nil, from: id, now: now)
            if isProved { servers[other].heard(own, from: ServerID(Int64(server)), now: now) }
        }
        return asked.count
    }

    mutating func run(seconds: Int) {
        for _ in 0..<seconds * 4 {
            now += 250
            for server in servers.indices { step(server) }
        }
    }

    var phases: [SecretPhase] { servers.map(\.state.phase) }
}

struct SecretChangeTests {
    @Test(arguments: 0..<100 as Range<UInt64>)
    func `members accept each other at every step, and all arrive`(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var ensemble = SecretEnsemble(count: 1 + random.below(5))
        let all = ensemble.servers.indices
        for secret in try [ServerSecret.named("a"), .named("b"), .off, .named("c")] {
            for _ in 0..<150 {
                let server = random.below(all.count)
                ensemble.now += Int64(random.below(400))
                switch random.below(10) {
                case 0: ensemble.servers[server].want(secret, now: ensemble.now)
                case 1: try ensemble.restart(server)
                case 2: ensemble.down = random.chance(1, in: 2) ? [server] : []
                default: ensemble.step(server)
                }
                for other in all {
                    let (one, two) = (ensemble.servers[server].state, ensemble.servers[other].state)
                    #expect(
                        two.accepts(password: one.used.password(of: SessionID(7)), of: SessionID(7))
                    )
                    #expect(ensemble.canLogIn(server, other) || one.accepts(0) && two.accepts(0))
                }
            }
            ensemble.down = []
            ensemble.want(secret)
            ensemble.run(seconds: 130)
            #expect(ensemble.servers.allSatisfy { $0.state.accepted == [secret] })
            for server in all {
                ensemble.servers[server].formerPasswordsHaveExpired(now: ensemble.now)
            }
            ensemble.run(seconds: 1)
            ensemble.now += 100_000
            #expect(all.allSatisfy { ensemble.step($0) == 0 })
        }
    }

    @Test func `a member that is down or knows no secrets keeps the ensemble open`() throws {
        for isOld in [true, false] {
            var ensemble = SecretEnsemble(count: 3)
            if isOld { ensemble.old = [2] } else { ensemble.down = [2] }
            ensemble.want(try .named("a"))
            ensemble.run(seconds: 100)
            #expect(ensemble.servers[0].state.used == .off && ensemble.servers[0].state.accepts(0))
            #expect(ensemble.servers[0].awaited == [ServerID(2)])
            #expect(ensemble.servers[0].logsIn(at: ServerID(1)) == true)
            #expect(ensemble.servers[0].logsIn(at: ServerID(2)) == (isOld ? false : nil))
            var backup = ensemble.servers[0]
            for id in 1...2 { backup.forgetRefusal(of: ServerID(Int64(id))) }
            #expect(backup.logsIn(at: ServerID(1)) == true && backup.logsIn(at: ServerID(2)) == nil)
            (ensemble.old, ensemble.down) = ([], [])
            ensemble.want(try .named("a"))
            ensemble.run(seconds: 2)
            #expect(ensemble.phases == [.required, .required, .required])
        }
    }

    @Test func `an old report does not shut out a member that has gone back since`() throws {
        var ensemble = SecretEnsemble(count: 3)
        ensemble.down = [2]
        ensemble.want(try .named("a"))
        ensemble.run(seconds: 1)
        ensemble.servers[1] = SecretChange(SecretState(), others: [], now: 0)
        ensemble.now += 10_000
        ensemble.servers[0].heard(
            ensemble.servers[2].state.report, from: ServerID(2), now: ensemble.now)
        #expect(ensemble.phases[0] == .accepted)
    }

    @Test func `a server with an empty disk closes at its first answer`() throws {
        var ensemble = SecretEnsemble(count: 3)
        ensemble.want(try .named("a"))
        ensemble.run(seconds: 2)
        ensemble.servers[0].formerPasswordsHaveExpired(now: ensemble.now)
        ensemble.servers[2] = SecretEnsemble(count: 3).servers[2]
        ensemble.down = [1]
        ensemble.want(try .named("a"))
        ensemble.step(2)
        let state = ensemble.servers[2].state
        #expect(state.phase == .complete && !state.accepts(0))
        #expect(!state.accepts(password: SessionPassword.make(for: SessionID(7)), of: SessionID(7)))
    }

    @Test func `a file gives the same secret however it was saved, and a short one is refused`()
        throws
    {
        let text = String(repeating: "a", count: 32)
        #expect(try ServerSecret(" \(text)\r\n", file: "") == .named("a"))
        #expect(try ServerSecret("Off\n", file: "") == .off)
        #expect(throws: ConfigurationProblem.self) {
            try ServerSecret(String(text.dropLast()), file: "")
        }
        #expect(throws: ConfigurationProblem.self) { try ServerSecret("", file: "") }
    }

    @Test func `a cut or later stored state is not read`() throws {
        var state = SecretState()
        state.want(try .named("a"))
        for count in 0..<state.text.count {
            #expect(SecretState(text: String(state.text.prefix(count))) == nil)
        }
        #expect(SecretState(text: state.text.replacing("version 1", with: "version 2")) == nil)
    }
}
