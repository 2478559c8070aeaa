import AviaryRecords
import Formats
import Messages
import ServerDriver
import Testing

@testable import Kubernetes

private func pod(_ ordinal: Int) throws -> Pod {
    try #require(Pod(named: "zk-\(ordinal)", of: "zk", address: "zk-headless:2888:3888;2181"))
}

private func members(_ count: Int, version: Int64 = 0) throws -> Membership {
    var members = try pod(0).members(count, roles: nil)
    members.version = version
    return members
}

private func cluster(_ replicas: Int, _ record: ClusterRecord, isRolling: Bool = false)
    -> ClusterState
{
    ClusterState(
        set: StatefulSet(replicas: replicas, isRolling: isRolling), isCurrent: true, record: record)
}

private func start(_ volume: VolumeFacts, _ cluster: ClusterState, isPatient: Bool = false) throws
    -> PodStart
{
    PodStart.decide(try pod(0), volume, cluster, former: nil, isPatient: isPatient)
}

private func duties(_ ordinal: Int, of count: Int, _ cluster: ClusterState) throws -> PodDuties {
    var standing = ServerControl.Standing(members: try members(count, version: 1 << 32))
    standing.hasLeader = true
    return PodDuties(pod: try pod(ordinal), standing: standing, cluster: cluster)
}

extension PodStart {
    fileprivate var waits: Bool { if case .wait = self { true } else { false } }
}

@Test func `an ensemble is founded only when all pods have reported empty volumes`() throws {
    let empty = VolumeFacts(token: "a")
    var record = ClusterRecord()
    #expect(try start(empty, ClusterState()).waits)
    #expect(try start(empty, cluster(3, record)) == .reportEmpty)
    record.reports = [ServerID(1): .empty(token: "a"), ServerID(2): .empty(token: "b")]
    #expect(try start(empty, cluster(3, record)).waits)
    record.reports[ServerID(3)] = .empty(token: "c")
    #expect(
        try start(empty, cluster(3, record)) == .found(try members(3), founders: ["a", "b", "c"]))
}

@Test(arguments: ["a", "another"])
func `only the volumes of the founding may begin the history`(token: String) throws {
    let record = ClusterRecord(members: try members(1), identity: "x", founders: ["a"])
    #expect(
        try start(VolumeFacts(token: token), cluster(1, record))
            == .serve(members: try members(1), identity: "x", isFounder: token == "a"))
}

@Test func `a pod with data starts without the API server`() throws {
    let volume = VolumeFacts(hasData: true, hasMembers: true, hasEpoch: true, identity: "x")
    #expect(try start(volume, ClusterState(), isPatient: true).waits)
    #expect(
        try start(volume, ClusterState()) == .serve(members: nil, identity: "x", isFounder: false))
}

@Test func `one server of Apache ZooKeeper's ensemble does not go on alone`() throws {
    let member = VolumeFacts(hasData: true, hasEpoch: true)
    #expect(try start(member, cluster(1, ClusterRecord())).waits)
    #expect(
        try start(member, cluster(3, ClusterRecord()))
            == .serve(members: try members(3), identity: nil, isFounder: false))
    let beside = PodStart.decide(
        try pod(1), member, cluster(3, ClusterRecord()), former: .standalone, isPatient: false)
    #expect(beside == .adopt(try members(1)))
}

@Test func `data of another ensemble is put aside only after a recovery`() throws {
    let volume = VolumeFacts(hasData: true, hasMembers: true, hasEpoch: true, identity: "old")
    var record = ClusterRecord(members: try members(1), identity: "new")
    #expect(try start(volume, cluster(3, record)).waits)
    record.isRecovered = true
    #expect(try start(volume, cluster(3, record)) == .switchHistory)
}

@Test func `a stop is never taken for a removal`() throws {
    let record = ClusterRecord(members: try members(3), isManaged: true)
    #expect(!(try duties(2, of: 3, cluster(3, record)).awaitsRemoval))
    #expect(!(try duties(2, of: 3, cluster(0, record)).awaitsRemoval))
    #expect(try duties(2, of: 3, cluster(0, record)).goal == nil)
    #expect(try duties(2, of: 3, cluster(1, record)).awaitsRemoval)
    // The removal is committed, but the leader has not confirmed it.
    #expect(try duties(2, of: 2, cluster(1, record)).awaitsRemoval)
    #expect(
        !(try duties(2, of: 2, cluster(1, ClusterRecord(members: try members(2)))).awaitsRemoval))
}

@Test func `the members stay without the API server, and while older pods are replaced`() throws {
    var state = cluster(5, ClusterRecord(members: try members(3), isManaged: true))
    #expect(try duties(0, of: 3, state).goal == (try members(5)))
    state.isCurrent = false
    #expect(try duties(0, of: 3, state).goal == nil)
    let upgrade = cluster(5, ClusterRecord(members: try members(3)), isRolling: true)
    #expect(try duties(0, of: 3, upgrade).goal == nil)
    // The roll would wait for ever for a pod that is not ready.
    #expect(try duties(4, of: 3, upgrade).objection == nil)
    #expect(try duties(4, of: 3, state).objection != nil)
}

@Test func `a leader hands over to a pod that stays`() throws {
    let all = Set(try members(3).voters)
    var state = cluster(3, ClusterRecord())
    #expect(try duties(1, of: 3, state).successor(among: all) == ServerID(3))
    #expect(try duties(2, of: 3, state).successor(among: all) == ServerID(1))
    state.pods = [ServerID(1): PodEndpoint(address: "10.0.0.1", isTerminating: true)]
    #expect(try duties(2, of: 3, state).successor(among: all) == ServerID(2))
    #expect(try duties(2, of: 3, state).successor(among: [ServerID(1), ServerID(3)]) == nil)
}

@Test func `a lost majority names the pod with the most data`() throws {
    var record = ClusterRecord(members: try members(5), identity: "x", isManaged: true)
    for id: Int64 in [1, 2, 3] { record.reports[ServerID(id)] = .empty(token: "t") }
    record.reports[ServerID(4)] = .data(last: Zxid(0x1_0000_0009))
    record.reports[ServerID(5)] = .data(last: Zxid(0x2_0000_0001))
    let stored = JSONValue.object(record.data.map { JSONValue.Field($0.key, .string($0.value)) })
    #expect(ClusterRecord(.fields(["data": stored])) == record)
    let reason = try duties(0, of: 5, cluster(5, record)).leaderlessReason.plainText
    #expect(reason.hasSuffix("kubectl exec zk-4 -- aviary recover --plan"))
}

@Test func `a terminating pod serves on until the members have turned their secret off`() throws {
    let (ids, state) = (Set((1...3).map { ServerID($0) }), cluster(3, ClusterRecord()))
    var standing = try duties(2, of: 3, state).standing
    #expect(
        PodDuties(pod: try pod(2), standing: standing, cluster: state).hold(synced: ids, now: 1)
            == nil)
    standing.isOpening = true
    #expect(
        PodDuties(pod: try pod(2), standing: standing, cluster: state).hold(synced: ids, now: 1)
            == .secret)
}

@Test func `a terminating pod serves on for the quorum, and for DNS`() throws {
    let ids = (1...3).map { ServerID($0) }
    var state = cluster(3, ClusterRecord())
    var pods = Dictionary(uniqueKeysWithValues: ids.map { ($0, PodEndpoint(address: "a\($0)")) })
    state.adopt(pods, at: 0)
    func hold(_ ordinal: Int, _ synced: [ServerID], at now: Double = 1) throws -> PodHold? {
        try duties(ordinal, of: 3, state).hold(synced: Set(synced), now: now)
    }
    #expect(try hold(2, ids) == nil)
    #expect(try hold(2, [ids[1], ids[2]]) == .quorum(missing: [ids[0]]))
    for id in ids.dropFirst() { state.pods?[id]?.isTerminating = true }
    #expect(try hold(2, ids) == nil && hold(1, ids) == .quorum(missing: [ids[2]]))
    #expect(try duties(1, of: 3, state).mayHold && !duties(0, of: 3, state).mayHold)
    #expect(try !duties(1, of: 2, state).mayHold)
    pods[ids[2]] = nil
    state.adopt(pods, at: 5)
    pods[ids[2]] = PodEndpoint(address: "new")
    state.adopt(pods, at: 10)
    #expect(try hold(1, ids, at: 44) == .names([ids[2]]) && hold(1, ids, at: 46) == nil)
}

@Test func `a restore never chooses among ensembles`() throws {
    let listing = "9;a/2026-12-23T06-10-00.tar\n9;a/2026-12-23T06-20-00.tar\n1;notes.txt\n"
    let found = try StoredBackups(listing: listing).candidates(for: nil, in: "s:b")
    #expect(found.map(\.path) == ["a/2026-12-23T06-20-00.tar", "a/2026-12-23T06-10-00.tar"])
    for other in ["", listing + "1;b/2026-12-24T00-00-00.tar"] {
        #expect(throws: LauncherError.self) {
            try StoredBackups(listing: other).candidates(for: nil, in: "s:b")
        }
    }
}
