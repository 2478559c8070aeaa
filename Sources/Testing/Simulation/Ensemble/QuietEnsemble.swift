import AviaryJute
import AviaryRecords
import Configuration
import Quorum
import ServerCore
import Storage

/// Three servers without faults or checkers, so that a test can count what a request costs them.
package final class QuietEnsemble {
    private struct End: Hashable {
        let server: Int
        let link: LinkID
    }

    private var servers: [(replica: Replica, disk: SimulatedReplicaDisk)] = []
    private var peers: [End: End] = [:]
    private var now = Moment(monotonicMilliseconds: 1000, wallMilliseconds: 1000)
    private var successCount = 0

    /// Starts the servers, and lets them elect a leader.
    package init() throws {
        let members = (1...3).map { number in
            let place = Endpoint(host: "host", port: UInt16(number))
            return Member(
                id: ServerID(Int64(number)), quorum: place, election: place, client: nil,
                role: .participant)
        }
        for member in members {
            var settings = ReplicaSettings(
                server: member.id, quorum: QuorumSettings(myID: member.id),
                membership: Membership(version: 0, members: members))
            settings.keys.enforcesQuotas = true
            let disk = try SimulatedReplicaDisk(SimulatedFileSystem())
            servers.append((Replica(settings: settings, disk: disk, seed: 1, now: now), disk))
        }
        for server in servers { server.replica.start(now) }
        for time in stride(from: Int64(1000), to: 6000, by: 20) {
            now = Moment(monotonicMilliseconds: time, wallMilliseconds: time)
            for server in servers { server.replica.hitDeadline(now) }
            try settle()
        }
    }

    /// Gives the leader the frames of one client, each after the last answer; returns how many have succeeded.
    package func serve(_ frames: [UInt8]) throws -> Int {
        let client = ConnectionID(1)
        guard
            let leader = servers.map(\.replica).first(where: {
                if case .leading = $0.shown.role { true } else { false }
            }),
            leader.clientConnected(client, address: [127, 0, 0, 1], port: 1, now)
        else { return 0 }
        var reader = JuteReader(frames.rawSpan)
        while reader.remaining > 0 {
            let start = reader.offset
            try reader.skip(Int(try reader.readInt32()))
            leader.beginTurn()
            _ = leader.clientReceived(client, frames.rawSpan.extracting(start..<reader.offset), now)
            try settle()
            // The answer to the handshake has another form.
            if start == 0 { successCount = 0 }
        }
        return successCount
    }

    private func settle() throws {
        while servers.contains(where: { $0.replica.hasEffects || $0.disk.queuedCount > 0 }) {
            for (index, (replica, disk)) in servers.enumerated() {
                replica.drainOutput { _, bytes in
                    var reply = JuteReader(bytes)
                    if (try? reply.skip(16)) != nil, (try? reply.readInt32()) == 0 {
                        successCount += 1
                    }
                }
                for effect in replica.takeEffects() { perform(effect, of: index) }
                if disk.queuedCount > 0, let zxid = try disk.sync(disk.queuedCount) {
                    replica.logged(through: zxid, now)
                }
            }
        }
    }

    private func perform(_ effect: ReplicaEffect, of server: Int) {
        func connect(_ link: LinkID, _ place: Endpoint) {
            let far = End(
                server: Int(place.port) - 1, link: servers[Int(place.port) - 1].replica.newLink())
            peers[End(server: server, link: link)] = far
            peers[far] = End(server: server, link: link)
        }
        func tell(_ link: LinkID, _ event: (Replica, LinkID) -> Void) {
            if let far = peers[End(server: server, link: link)] {
                event(servers[far.server].replica, far.link)
            }
        }
        switch effect {
        case .electionDial(let link, _, let place):
            connect(link, place)
            tell(link) { $0.electionAccepted($1, now) }
            servers[server].replica.electionDialed(link, now)
        case .quorumDial(let link, _, let place):
            connect(link, place)
            tell(link) { $0.quorumAccepted($1, now) }
            servers[server].replica.quorumDialed(link, now)
        case .electionSend(let link, let bytes):
            tell(link) { $0.electionReceived($1, bytes.rawSpan, now) }
        case .quorumSend(let link, let bytes):
            tell(link) { $0.quorumReceived($1, bytes.rawSpan, now) }
        case .electionClose(let link): tell(link) { $0.electionClosed($1, now) }
        case .quorumClose(let link): tell(link) { $0.quorumClosed($1, now) }
        default: break
        }
    }
}
