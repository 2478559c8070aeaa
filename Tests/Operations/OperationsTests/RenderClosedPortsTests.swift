// A spec whose clients use only TLS, in every form that is rendered.

import Testing

@testable import Manifests
@testable import Specs

/// Returns a spec with TLS for every machine, and a port without TLS for this machine only.
private func secured() throws -> EnsembleSpec {
    let text = """
        listen: 0.0.0.0
        config: {clientPortAddress: 127.0.0.1, ssl.keyStore.location: /k.pem}
        servers: 3
        """
    return try #require(SpecParser.parse(text, file: "s.yaml", defaultName: "s").spec)
}

@Test func `compose publishes the port without TLS for this machine only`() throws {
    let text = try ComposeFile.render(try secured(), RenderOptions()).text
    #expect(text.contains("ports: [\"127.0.0.1:2181:2181\", \"2281:2281\""))
    #expect(!text.contains("clientPortAddress"))
}

@Test func `a unit has the client address only in its list of members`() throws {
    let unit = try #require(try SystemdUnits.render(try secured(), RenderOptions()).first).text
    #expect(unit.contains(";127.0.0.1:2181"))
    #expect(!unit.contains("clientPortAddress"))
}

@Test func `a mounted spec closes the port without TLS, too`() throws {
    let text = """
        config: {clientPortAddress: 127.0.0.1, ssl.keyStore.location: /k.pem}
        servers: [{id: 1, host: zoo1, ports: {secureClient: 2281}}]
        """
    let plan = try plan(
        ["AVIARY_SPEC": "/s.yaml", "ZOO_MY_ID": "1"], files: ["/s.yaml": text])
    #expect(plan.client == ("127.0.0.1", 2181))
    #expect(plan.value("clientPortAddress") == nil)
}

@Test func `in Kubernetes a policy closes the port to other pods`() throws {
    let text = try KubernetesManifests.render(try secured(), RenderOptions()).text
    #expect(text.contains("kind: NetworkPolicy"))
    #expect(text.contains("clients connect to s:2281, with TLS."))
    // The service with the names of the pods has the port, for the pod that changes the members.
    #expect(text.split(separator: "\n").count { $0 == "    - {name: client, port: 2181}" } == 1)
    let open = try KubernetesManifests.render(.local(name: "s", count: 3), RenderOptions()).text
    #expect(!open.contains("NetworkPolicy"))
}
