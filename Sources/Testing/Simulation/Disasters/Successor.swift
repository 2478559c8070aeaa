import AviaryJute
import AviaryRecords
import Configuration
import DataHistory
import Quorum
import Salvage
import ServerCore
import Storage

/// A new ensemble of one server, which starts from what `aviary recover` writes for it.
struct Successor {
    private static let id = ServerID(99)
    private static let members = Membership(
        version: 0,
        members: [
            Member(
                id: id, quorum: Endpoint(host: "new", port: 1),
                election: Endpoint(host: "new", port: 2), client: nil, role: .participant)
        ])

    /// The zxid with which the server continues; nil if it does not lead.
    private(set) var start: Zxid?
    /// Its znodes, with the transactions that created them.
    private(set) var znodes: [Path: Zxid] = [:]
    /// The sessions that it knows, or that own an ephemeral znode.
    private(set) var sessions: Set<SessionID> = []
    /// Whether it has kept its own members, instead of those in the history.
    private(set) var hasOwnMembers = false

    /// Writes the history of a report to a new disk, and starts the server.
    ///
    /// `time`: milliseconds since 1970.
    init(_ report: DataLossReport, from kept: Wreck, among left: [Remains], at time: Int64) throws {
        guard let snapshot = kept.remains.snapshot else { return }
        let history = try Continuation(
            try DataPlace(Wreck.directories, in: kept.disk), from: snapshot, to: report.last,
            after: Remains.latestEpoch(of: left),
            endedSessions: report.endsSessions ? kept.remains.sessions : [], at: time,
            reachesAllServers: true)
        let files = SimulatedFileSystem()
        try history.write(to: Wreck.directories, in: files)
        let replica = try Successor.run(on: files, at: time)
        guard case .leading = replica.currentRole else { return }
        let (zxid, body, trailer) = replica.databaseImage
        var list = ZnodeList()
        _ = try SnapshotImage.read(
            SnapshotImage.make(body: body, trailer: trailer).rawSpan, into: &list)
        (start, znodes, sessions) = (zxid, list.znodes, list.sessions)
        hasOwnMembers =
            (try? Membership(text: list.configuration))?.voters == Successor.members.voters
    }

    /// Starts a server, and lets time pass until it leads or has had two seconds for that.
    private static func run(on files: SimulatedFileSystem, at time: Int64) throws -> Replica {
        var quorum = QuorumSettings(
            myID: id, tickTime: EnsembleSimulation.tickTime, connectTimeout: 400)
        quorum.reconfigEnabled = true
        var settings = ReplicaSettings(server: id, quorum: quorum, membership: members)
        settings.keys.reconfigEnabled = true
        settings.keys.standaloneEnabled = false
        var now = ServerCore.Moment(monotonicMilliseconds: 0, wallMilliseconds: time)
        let replica = Replica(
            settings: settings, disk: try SimulatedReplicaDisk(files, isNew: false), seed: 1,
            now: now)
        replica.start(now)
        while replica.currentRole == .looking, let next = replica.nextDeadline, next < 2000 {
            let later = max(next, now.monotonicMilliseconds + 1)
            now = ServerCore.Moment(monotonicMilliseconds: later, wallMilliseconds: time + later)
            replica.hitDeadline(now)
        }
        return replica
    }
}
