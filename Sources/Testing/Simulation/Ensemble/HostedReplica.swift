import AviaryJute
import AviaryRecords
import Configuration
package import Quorum
package import ServerCore
package import Storage

/// A server on a simulated disk, for tests with any bytes from clients, peers and learners.
///
/// It performs the effects of its replica like a real driver.
package final class HostedReplica {
    /// The role of the server under test.
    package enum Place: Sendable {
        case standalone
        /// Server 1 of two; the caller plays the leader, server 2.
        case follower
        /// Server 1 of three.
        ///
        /// Server 2 votes for it and follows it correctly.
        case leader
        /// Server 1 of two, which also serves observers.
        case observerMaster

        var votersCount: Int64 { self == .leader ? 3 : 2 }
    }

    /// The server under test.
    package let replica: Replica
    private let disk: SimulatedReplicaDisk
    private var milliseconds: Int64 = 1000
    private var connectionCount: Int64 = 0
    /// The link to the leader; nil without a connection.
    package private(set) var link: LinkID?
    /// All bytes that the server has sent to clients.
    package private(set) var output: [UInt8] = []
    /// All bytes that the server has sent to its leader.
    package private(set) var said: [UInt8] = []
    /// All bytes that the server has sent to each connected learner.
    package private(set) var told: [LinkID: [UInt8]] = [:]
    /// The correct follower, server 2, if it is connected.
    private var follower: HonestFollower?
    private var answers: [UInt8] = []
    /// All election messages of the server, and the hosts that it has dialed.
    package private(set) var votes: [UInt8] = []
    /// The number of clients that the server has disconnected.
    package private(set) var closedCount = 0
    /// The reason why the process would have ended; nil if it would still run.
    package private(set) var fatal: String?

    /// Starts the server with the content of the file system.
    package init(
        _ place: Place, _ fileSystem: SimulatedFileSystem = SimulatedFileSystem()
    ) throws(StorageError) {
        disk = try SimulatedReplicaDisk(fileSystem)
        var settings = ReplicaSettings(
            server: ServerID(place == .standalone ? 0 : 1), quorum: nil,
            membership: Membership(version: 0, members: []))
        if place != .standalone {
            let members = (1...place.votersCount).map { number in
                let host = Endpoint(host: "host", port: UInt16(number))
                return Member(
                    id: ServerID(number), quorum: host, election: host, client: nil,
                    role: .participant)
            }
            settings.membership = Membership(version: 0, members: members)
            settings.quorum = QuorumSettings(myID: ServerID(1))
            if place == .observerMaster { settings.quorum?.observerMasterPort = 1 }
        }
        settings.keys.extendedTypesEnabled = true
        settings.keys.requestSizeMax = 1 << 16
        settings.fourLetterWords = FourLetterWords.Whitelist("*")
        settings.access.logins = ["bob": "secret"]
        settings.access.providers = [.sasl]
        replica = Replica(
            settings: settings, disk: disk, seed: 1,
            now: Moment(monotonicMilliseconds: 1000, wallMilliseconds: 1000))
        replica.start(now)
        perform()
    }

    private var now: Moment {
        Moment(monotonicMilliseconds: milliseconds, wallMilliseconds: milliseconds)
    }

    /// Advances the clock by a number of milliseconds.
    package func pass(_ more: Int64) {
        milliseconds += more
        replica.hitDeadline(now)
        perform()
    }

    /// Connects a client and sends bytes, split at the offsets in `cuts`.
    ///
    /// Bytes that the server does not consume are sent again with the next ones, as a socket does
    /// it.
    package func clientSends(_ bytes: [UInt8], cuts: [Int]) {
        connectionCount += 1
        let id = ConnectionID(connectionCount)
        guard replica.clientConnected(id, address: [127, 0, 0, 1], port: 1, now) else { return }
        var unread: [UInt8] = []
        var start = 0
        for end in cuts.filter({ $0 < bytes.count }).sorted() + [bytes.count] where end >= start {
            unread += bytes[start..<end]
            start = end
            let consumed = replica.clientReceived(id, unread.rawSpan, now)
            unread.removeFirst(min(consumed, unread.count))
            perform()
        }
        replica.clientClosed(id, now)
        perform()
    }

    /// Connects a peer to the election port and sends bytes.
    package func electionSends(_ bytes: [UInt8]) {
        let link = replica.newLink()
        replica.electionAccepted(link, now)
        replica.electionReceived(link, bytes.rawSpan, now)
        perform()
        replica.electionClosed(link, now)
        perform()
    }

    /// Makes server 2 vote for itself, so that the server follows it.
    package func elect() {
        vote(HostedReplica.vote)
    }

    /// Makes server 2 vote for the server under test.
    package func electThis() {
        vote(HostedReplica.vote(for: ServerID(1), zxid: Zxid(5), epoch: 0))
    }

    private func vote(_ bytes: [UInt8]) {
        let link = replica.newLink()
        replica.electionAccepted(link, now)
        replica.electionReceived(link, bytes.rawSpan, now)
        perform()
        pass(1000)
    }

    /// The bytes with which server 2 votes for itself.
    package static var vote: [UInt8] {
        vote(for: ServerID(2), zxid: Zxid(0x7000_0000_0000), epoch: 0x7000)
    }

    private static func vote(for leader: ServerID, zxid: Zxid, epoch: Int64) -> [UInt8] {
        var writer = JuteWriter()
        ElectionGreeting(server: ServerID(2), address: "host:2").write(to: &writer)
        let frame = writer.beginFrame()
        Notification(
            state: .looking, leader: leader, zxid: zxid, round: 1, epoch: epoch,
            configuration: []
        ).write(to: &writer)
        writer.endFrame(frame)
        return writer.copyBytes()
    }

    /// Sends bytes from the leader.
    package func leaderSends(_ bytes: [UInt8]) {
        guard let link else { return }
        replica.quorumReceived(link, bytes.rawSpan, now)
        perform()
    }

    /// Connects a learner, or an observer if the server is an observer master.
    package func learnerDials() -> LinkID {
        let link = replica.newLink()
        told[link] = []
        replica.quorumAccepted(link, now)
        perform()
        return link
    }

    /// Sends bytes from a learner, unless the server has closed its connection.
    package func learnerSends(_ bytes: some Sequence<UInt8>, on link: LinkID) {
        guard told[link] != nil else { return }
        replica.quorumReceived(link, Array(bytes).rawSpan, now)
        perform()
    }

    /// Connects server 2 as a correct follower, if it is not connected.
    ///
    /// The server closes its connection when another learner claims to be server 2.
    package func followerComes() {
        guard follower == nil else { return }
        let link = learnerDials()
        follower = HonestFollower(link)
        learnerSends(HonestFollower.introduction, on: link)
    }

    private func heard(_ link: LinkID, _ bytes: [UInt8]) {
        if link == follower?.link {
            answers += follower?.hears(bytes) ?? []
        } else {
            told[link]? += bytes
        }
    }

    /// Sends the answers of the correct follower.
    private func followerAnswers() {
        guard let link = follower?.link, !answers.isEmpty else { return }
        let bytes = answers
        answers = []
        replica.quorumReceived(link, bytes.rawSpan, now)
    }

    private func perform() {
        repeat {
            replica.drainOutput { _, bytes in output += Array(copying: bytes) }
            for effect in replica.takeEffects() {
                switch effect {
                case .closeClient, .resetClient: closedCount += 1
                case .quorumDial(let dialed, _, _):
                    link = dialed
                    replica.quorumDialed(dialed, now)
                case .quorumSend(let link, let bytes) where link == self.link: said += bytes
                case .quorumSend(let link, let bytes): heard(link, bytes)
                case .quorumClose(let closed) where closed == link: link = nil
                case .quorumClose(let closed):
                    told[closed] = nil
                    if follower?.link == closed { follower = nil }
                case .electionSend(_, let bytes): votes += bytes
                case .electionDial(_, _, let endpoint): votes += endpoint.host.bytes
                case .fatal(_, let reason): fatal = reason
                default: break
                }
            }
            let queued = disk.queuedCount
            if queued > 0, let zxid = try? disk.sync(queued) {
                replica.logged(through: zxid, now)
            }
            followerAnswers()
        } while replica.hasEffects
    }
}
