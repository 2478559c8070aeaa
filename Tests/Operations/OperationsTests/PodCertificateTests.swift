// The names in a pod's certificate, and what a pod writes into the Secret of the CA.

import Certificates
import Formats
import Testing

@testable import Kubernetes

private let now: Int64 = 1_800_000_000

private func orders() throws -> PodCertificateOrders {
    let pod = Pod(named: "zk-1", of: "zk", address: "all.shop.svc.cluster.local:2888:3888;2181")
    return PodCertificateOrders(pod: try #require(pod), names: ["zk.example.com"])
}

private func secret(_ keys: [String: String]) -> JSONValue {
    .fields([
        "data": .object(keys.map { JSONValue.Field($0.key, JSONValue(secret: $0.value.utf8)) })
    ])
}

@Test func `a pod's certificate has the names of the pod and of the services`() throws {
    let hosts = try orders().server(
        PodAuthorities(CertificateAuthority(ensemble: "zk", now: now)), among: nil
    ).hosts
    let wanted = [
        "zk", "zk.shop", "zk.shop.svc", "zk.shop.svc.cluster.local", "all", "zk-1.all",
        "zk-1.all.shop.svc.cluster.local", "zk.example.com",
    ]
    #expect(Set(wanted).subtracting(hosts) == [])
}

@Test func `pods store one CA, and later renew only the backup's certificate`() throws {
    let own = try PodAuthorities(CertificateAuthority(ensemble: "zk", now: now))
    let first = try orders().missing(in: secret([:]), own, now: now).compactMapValues { $0 }
    #expect(first.keys.sorted() == ["authority.pem", "backup.pem", "ca.pem"])
    #expect(try orders().missing(in: secret(first), own, now: now + 59 * 86_400).isEmpty)
    let later = try orders().missing(in: secret(first), own, now: now + 61 * 86_400)
    #expect(later.keys.sorted() == ["backup.pem"])
}

@Test func `pods do not overwrite a CA that they cannot read`() throws {
    let pod = try orders().pod
    #expect(throws: (any Error).self) {
        try PodAuthorities(of: pod, secret(["authority.pem": "x"]).secretText)
    }
}

@Test func `pods in neighbouring phases of a replacement trust each other`() throws {
    let first = try PodAuthorities(CertificateAuthority(ensemble: "zk", now: now))
    var (before, after) = (first, first)
    after.beginReplacement(by: try CertificateAuthority(ensemble: "zk", now: now))
    while before != after {
        #expect(before.trusted.contains(after.issuerOfServers.own.certificate))
        #expect(after.trusted.contains(before.issuerOfServers.own.certificate))
        #expect(try PodAuthorities(of: orders().pod) { after.keys[$0] ?? nil } == after)
        before = after
        after.beginNextPhase()
    }
    #expect(!after.share(first.trusted))
}
