import AviaryRecords
import Configuration
import Formats
import Specs
import Testing

@testable import Kubernetes

struct PodRollbackTests {
    @Test(arguments: [
        ("withdrawn", "set", true), ("old", "set", false), ("new", "set", false),
        ("withdrawn", "other", false),
    ])
    func `only a pod of the set with a withdrawn template is deleted`(
        revision: String, owner: String, isStranded: Bool
    ) throws {
        let text =
            #"{"metadata": {"ownerReferences": [{"uid": "\#(owner)"}], "labels": {"controller-revision-hash": "\#(revision)"}}}"#
        let pod = try #require(JSONValue(parsing: text) as JSONValue?)
        #expect(
            StrandedPods.isStranded(
                pod, in: StatefulSet(uid: "set", replicas: 3, revisions: ["old", "new"]))
                == isStranded)
        #expect(!StrandedPods.isStranded(pod, in: StatefulSet(uid: "set", replicas: 3)))
    }

    @Test func `a running server is deleted only in a rollback`() throws {
        let text =
            #"{"metadata": {"ownerReferences": [{"uid": ""}], "labels": {"controller-revision-hash": "b"}}, "status": {"containerStatuses": [{"state": {"running": {}}}]}}"#
        let pod = try #require(JSONValue(parsing: text) as JSONValue?)
        #expect(StrandedPods.isStranded(pod, in: StatefulSet(replicas: 3, revisions: ["a"])))
        #expect(!StrandedPods.isStranded(pod, in: StatefulSet(replicas: 3, revisions: ["a", "c"])))
    }

    @Test func `an election makes no pod a suspect`() {
        var stranded = StrandedPods()
        var cluster = ClusterState(set: StatefulSet(replicas: 2, isRolling: true), isCurrent: true)
        let suspects = [(0.0, false), (5, true), (10, false)].map { now, isReady in
            cluster.pods = [ServerID(1): PodEndpoint(address: "a", isReady: isReady)]
            return stranded.suspects(in: cluster, now: now)
        }
        #expect(suspects == [[], [], [ServerID(2)]])
    }

    @Test func `a rollback of the first applications serves every client`() throws {
        var warning: String?
        let present = try Applications(spec: "{a: {path: /a}}")
        #expect(PodAccess.choose(nil, after: present, isRolling: true, &warning) == .off)
    }

    @Test func `a node with the majority is named, and a single zone is no warning`() {
        let pods = zip(1..., ["a", "a", "b"]).map {
            (ServerID(Int64($0)), PodEndpoint(address: "", node: $1, zone: "z"))
        }
        let placement = PodPlacement(
            .local(name: "zk", count: 3), Dictionary(uniqueKeysWithValues: pods), down: [])
        #expect(placement.criticalNodes == ["a"] && placement.criticalZones == ["z"])
        #expect(placement.warnings == ["The loss of node a would stop the ensemble"])
    }

    @Test func `without the API server, DNS shows which pods were replaced`() {
        let (kept, silent, replaced, returned) = (
            ServerID(1), ServerID(2), ServerID(3), ServerID(4)
        )
        let ending = { PodEndpoint(address: $0, isTerminating: true) }
        var cluster = ClusterState()
        #expect(cluster.podsByDNS(at: 0) { _ in ["new"] } == nil)
        var pods = [kept: ending("a"), silent: ending("b"), replaced: ending("c")]
        cluster.adopt(pods.merging([returned: ending("d")]) { $1 }, at: 0)
        cluster.adopt(pods, at: 100)
        var answers = [kept: ["other family", "a"], replaced: ["new c"], returned: ["d"]]
        pods[replaced] = PodEndpoint(address: "new c")
        #expect(cluster.podsByDNS(at: 130) { answers[$0] ?? [] } == pods)
        answers[returned] = ["new d"]
        pods[returned] = PodEndpoint(address: "new d")
        #expect(cluster.podsByDNS(at: 140) { answers[$0] ?? [] } == pods)
    }
}
