// Volumes and records that were restored into another namespace or release.

import AviaryRecords
import Testing

@testable import Kubernetes

private let staging = "zk-headless.staging.svc.cluster.local"

private func pod(at service: String = staging) throws -> Pod {
    try #require(Pod(named: "zk-0", of: "zk", address: "\(service):2888:3888;2181"))
}

@Test(arguments: [
    ("zk-0.zk-headless.prod.svc.cluster.local", true), ("other-0.other-headless", true),
    ("zk-0.zk-headless", false), ("zk-0.zk-headless.staging.svc.other.domain", false),
    ("zk-0.example.com", false), ("localhost", false), ("10.0.0.1", false),
])
func `only the pod of another StatefulSet is an original`(host: String, isCopy: Bool) throws {
    let members = try #require(Membership(lines: "server.1=\(host):2888:3888"))
    #expect(try pod().original(in: members) == (isCopy ? host : nil))
}

@Test func `a copy starts no server before its recovery`() throws {
    let own = try pod()
    let original = try pod(at: "zk-headless.prod.svc").members(3, roles: nil)
    let copy = VolumeFacts(hasData: true, hasMembers: true, identity: "x", members: original)
    func step(_ volume: VolumeFacts, _ record: ClusterRecord?) -> PodStart {
        let cluster = ClusterState(set: StatefulSet(replicas: 3), isCurrent: true, record: record)
        return PodStart.decide(own, volume, cluster, former: nil, isPatient: false)
    }
    let copied = ClusterRecord(members: original, identity: "x", isRecovered: true)
    #expect(step(copy, ClusterRecord()) == .reportCopy)
    #expect(step(copy, copied) == .reportCopy)
    #expect(step(VolumeFacts(token: "a"), copied) == .reportEmpty)
    if case .serve = step(copy, nil) { Issue.record("it serves without the API server") }
    let new = ClusterRecord(members: own.members(1, roles: nil), identity: "y", isRecovered: true)
    #expect(step(copy, new) == .switchHistory)
}

@Test func `the longest copy is recovered, but never over a pod's own data`() throws {
    var record = ClusterRecord()
    record.reports = [ServerID(1): .copy(last: Zxid(5)), ServerID(2): .copy(last: Zxid(6))]
    #expect(try pod().bestCopy(record, replicas: 3) == nil)
    record.reports[ServerID(3)] = .data(last: Zxid(1))
    #expect(try pod().bestCopy(record, replicas: 3) == nil)
    record.reports[ServerID(3)] = .empty(token: "c")
    #expect(try pod().bestCopy(record, replicas: 3) == ServerID(2))
}
