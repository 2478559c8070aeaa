// A doubt about a key for logins or TLS stops the start.

import Testing

@testable import Configuration

struct SecurityKeysTests {
    private func errors(_ lines: String, options: String = "") -> [String] {
        ServerConfiguration.parse(
            "dataDir=/d\n" + lines, file: "zoo.cfg",
            environment: ServerEnvironment(javaFlags: options)
        ).problems.filter { $0.severity == .error }.map(\.description)
    }

    @Test(arguments: [
        "sessionRequireClientSASLAuth=yes", "sessionRequireClientSASLAuth=true # no guests",
        "zookeeper.sessionRequireClientSASLAuth=\"true\"", "sslQuorum=1", "sslQuorum=",
        "ssl.quorum.hostnameVerification=on", "admin.forceHttps=ture",
        "enforce.auth.enabled=${AUTH}",
        "sessionRequireClientSaslAuth=true", "sessionRequireSASLAuth=true", "ssl.quorum=true",
        "quorum.auth.serverRequireSASL=true", "ssl.clientauth=need",
        "ssl.truststore.location=/ca.pem",
        "admin.needsClientAuth=true", "aviary.plainClient=refuse",
    ])
    func `a doubtful line is an error`(line: String) {
        #expect(errors(line).map { $0.hasPrefix("zoo.cfg:2: error") } == [true])
    }

    @Test(arguments: [
        "sslQuorum=no", "ssl.hostnameVerification=FALSE", "audit.enable=yes", "snapCont=5",
        "requireClientAuthScheme=sasl", "quorum.auth.learner.loginContext=QuorumLearner",
        "ssl.client.enable=true", "ssl.keyStore.keyPassword=x",
        "ssl.endpoint.identification.algorithm=",
        "ssl.clientauth=need\nssl.clientAuth=need", "jaasLoginRenew=3600000",
    ])
    func `a line that leaves nothing open does not stop the start`(line: String) {
        #expect(errors(line) == [])
    }

    @Test func `options of the process follow the same rule`() {
        for option in [
            "-Dzookeeper.sslQuorum=yes", "-Dzookeeper.sslquorum=true", "-DsslQuorum=true",
        ] {
            #expect(errors("", options: option).count == 1, "\(option)")
        }
        let ofClient =
            "-Dzookeeper.client.secure=true -Dzookeeper.sasl.client=false -Dzookeeper.sasl.clientconfig=C"
        #expect(errors("", options: ofClient) == [])
    }

    @Test func `each listed key is read, and no other known key is taken for one`() {
        for key in SecurityKeys.ofTLS {
            let problems = ServerConfiguration.parse("dataDir=/d\n\(key)=false", file: "").problems
            #expect(!problems.contains { $0.message.contains("known") }, "\(key)")
        }
        for key in KnownKeys.withoutCounterpart.union(KnownKeys.alwaysOn) {
            #expect(errors("\(key)=x") == [], "\(key)")
        }
    }

    @Test func `a file with very many problems is refused, but not for keys without effect`() {
        let found = errors((1...5000).map { "key\($0)=1\n" }.joined())
        #expect(found.map { $0.hasPrefix("zoo.cfg:202: error") && $0.contains("limit") } == [true])
        #expect(errors((1...300).map { "metricsProvider.key\($0)=1\n" }.joined()) == [])
    }
}
