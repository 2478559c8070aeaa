import AviaryClient
import ClientLogins
import Configuration
import Simulation
import Testing

@testable import InteractiveShell

/// What `-client-configuration` and the environment say about connections.
struct ConnectionSettingsTests {
    private let fileSystem = SimulatedFileSystem()

    init() throws {
        try fileSystem.makeDirectory("/d")
        install(
            "jaas.conf",
            """
            Client {
              org.apache.zookeeper.server.auth.DigestLoginModule required
              username="bob"
              password="${secret}";
            };
            Server { com.sun.security.auth.module.Krb5LoginModule required; };
            """)
    }

    private func install(_ name: String, _ text: String) {
        fileSystem.install(Array(text.utf8), at: "/d/\(name)")
    }

    private func settings(
        _ file: String?, _ flags: String = ""
    ) throws(CommandFailure) -> ConnectionSettings {
        try ConnectionSettings(file: file, javaFlags: flags, in: fileSystem)
    }

    @Test func `without settings there is neither TLS nor a login`() throws {
        let plain = try settings(nil, "-Xmx1g")
        #expect(plain.tls == nil && plain.login == nil && plain.warnings.isEmpty)
    }

    @Test func `the login comes from the section Client, also of a file with a byte-order mark`()
        throws
    {
        install("client.cfg", "\u{feff}java.security.auth.login.config=/d/jaas.conf\r\n")
        let login = try settings("/d/client.cfg", "-Dsecret=egg").login
        #expect(login == ZooKeeperClient.Login(user: "bob", password: "egg"))
        install("client.cfg", "zookeeper.sasl.client=false")
        #expect(
            try settings("/d/client.cfg", "-Djava.security.auth.login.config=/d/jaas.conf").login
                == nil)
    }

    @Test(arguments: [
        ("java.security.auth.login.config=/d/none", "there is no such file"),
        ("java.security.auth.login.config=/d/jaas.conf", "${secret}"),
        ("zookeeper.client.secure=true\nzookeeper.ssl.trustStore.location=/d/none", "/d/none"),
    ])
    func `wrong settings in the file end the shell with the reason`(_ text: String, _ why: String) {
        install("client.cfg", text)
        #expect {
            try settings("/d/client.cfg")
        } throws: { error in
            let failure = error as? CommandFailure
            return failure?.exitCode == 64 && failure?.message.contains(why) == true
        }
    }

    @Test func `a login file for servers does not keep the shell from working`() throws {
        for options in ["", " -Dzookeeper.sasl.clientconfig=Server"] {
            let found = try settings(
                nil, "-Djava.security.auth.login.config=/d/jaas.conf" + options)
            #expect(found.login == nil && found.warnings.count == 1)
        }
    }
}
