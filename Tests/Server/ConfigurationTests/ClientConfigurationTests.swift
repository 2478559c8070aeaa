import Testing

@testable import Configuration

/// The properties file of `-client-configuration`, and the options of the process.
struct ClientConfigurationTests {
    private func read(_ lines: String..., flags: String = "") throws -> ClientConfiguration {
        try ClientConfiguration(
            lines.joined(separator: "\n"), file: "client.cfg", javaFlags: flags)
    }

    @Test func `the keys of Java clients are read`() throws {
        let client = try read(
            "zookeeper.client.secure=true",
            "zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
            "zookeeper.ssl.keyStore.location=/k.jks", "zookeeper.ssl.keyStore.password=p",
            "zookeeper.ssl.trustStore.location=/t.jks", "zookeeper.ssl.trustStore.type=JKS",
            "zookeeper.ssl.trustStore.passwordPath=/t.txt",
            "zookeeper.ssl.hostnameVerification=false", "zookeeper.ssl.crl=false",
            "zookeeper.sasl.clientconfig=Reader", "java.security.auth.login.config=/jaas.conf")
        #expect(client.warnings.isEmpty)
        #expect(client.usesTLS && !client.tls.verifiesHost)
        #expect(client.tls.keyStore.location == "/k.jks" && client.tls.keyStore.password == "p")
        #expect(client.tls.trustStore.passwordPath == "/t.txt")
        #expect(client.loginFile == "/jaas.conf" && client.loginSection == "Reader")
    }

    @Test func `the file takes precedence over the options of the process`() throws {
        let flags = "-Xmx64m -Dzookeeper.client.secure=true -Dzookeeper.sasl.clientconfig=A -Dx=y"
        let alone = try ClientConfiguration(javaFlags: flags)
        #expect(alone.usesTLS && alone.loginSection == "A" && alone.warnings.isEmpty)
        let both = try read("zookeeper.client.secure=false", flags: flags)
        #expect(!both.usesTLS && both.loginSection == "A" && both.properties["x"] == "y")
    }

    @Test(arguments: [
        ("zookeeper.ssl.keystore.password=p", "Did you mean zookeeper.ssl.keyStore.password?"),
        ("zookeeper.ssl.trustStore.location=/t", "has no effect without zookeeper.client.secure"),
        ("zookeeper.sasl.clientconfig=\"A\"", "The quotes are a part of the value"),
    ])
    func `settings without effect are reported with their line`(_ line: String, _ text: String)
        throws
    {
        let warnings = try read("# comment", line).warnings
        #expect(warnings.count == 1 && warnings.first?.line == 2)
        #expect(warnings.first?.message.contains(text) == true, "\(warnings)")
    }

    @Test(arguments: ["ssl.ocsp=true", "ssl.context.supplier.class=a.B"])
    func `settings that would need a JVM are refused`(_ line: String) {
        #expect(throws: ConfigurationProblem.self) { try read("zookeeper.\(line)") }
    }
}
