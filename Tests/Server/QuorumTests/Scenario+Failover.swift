import AviaryRecords
import Quorum

// What the scenarios of failover need: bad links, and a client that waits at each server.

extension Scenario {
    /// The client of a server.
    enum Client {
        case absent
        /// `heardAt`: the last bytes on a quorum link of its server.
        case served(heardAt: Int64)
        case held(since: Int64, heardAt: Int64)
    }

    /// `delay 100 3 1 2`: messages between server 3 and each of the others take 100 ms.
    func delay(_ verb: ScenarioVerb) throws(ScenarioMistake) {
        let (time, one) = (Int64(try verb.number(0)), try host(verb, 1))
        for place in 2..<max(3, verb.words.count) {
            network.delay(one, try host(verb, place), by: time)
        }
    }

    /// `lose 3 1 2`: packets from server 3 to the others are lost, and `cut` loses both directions.
    ///
    /// A last word `quorum` spares the election port.
    func lose(_ verb: ScenarioVerb) throws(ScenarioMistake) {
        let isOfQuorum = verb.words.last == "quorum"
        let one = try host(verb, 0)
        for place in 1..<max(2, verb.words.count - (isOfQuorum ? 1 : 0)) {
            let other = try host(verb, place)
            for port: ScenarioNetwork.Port in isOfQuorum ? [.quorum] : [.quorum, .election] {
                network.lose(from: one, to: other, port)
                if verb.name == "cut" { network.lose(from: other, to: one, port) }
            }
        }
    }

    func tellClient(_ role: QuorumRole, _ host: Int) {
        guard sessionTimeout != nil else { return }
        if role != .looking {
            servers[host].client = .served(heardAt: now)
            servers[host].peer?.holdConnections(of: nil)
        } else if case .served(let heardAt) = servers[host].client {
            let epoch = servers[host].peer?.epochOfLoggedMoves
            servers[host].client = .held(since: now, heardAt: heardAt)
            servers[host].peer?.holdConnections(of: epoch)
        }
    }

    /// Returns when a server will release its client; nil if it does not hold one.
    func release(at host: Int) -> HoldLimits.Release? {
        guard case .held(let since, let heardAt) = servers[host].client, let sessionTimeout,
            let limits = servers[host].peer?.holdLimits
        else { return nil }
        return [
            limits.releaseOfAll(start: since),
            limits.release(session: sessionTimeout, heardAt: heardAt),
        ].min { $0.time < $1.time }
    }

    func releaseClientIfDue(_ host: Int) {
        guard let release = release(at: host),
            servers[host].peer?.holdLimits.fires(release, now: now) == true
        else { return }
        servers[host].client = .absent
        servers[host].peer?.holdConnections(of: nil)
        headline(host, "releases its client: \(release.reason.text)")
    }
}
