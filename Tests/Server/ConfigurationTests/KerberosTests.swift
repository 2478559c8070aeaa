import Configuration
import Testing

/// The ids of principals, and the settings for Kerberos.
struct KerberosTests {
    private func names(_ rules: String) throws -> KerberosNames {
        var configuration = KerberosConfiguration()
        configuration.rules = rules
        configuration.removesRealm = true
        return try KerberosNames(configuration, file: "zoo.cfg")
    }

    @Test(arguments: [
        ("DEFAULT", "hbase/rs1@OWN", "hbase/rs1"), ("DEFAULT", "super@OTHER", "super@OTHER"),
        ("RULE:[1:$1@$0](.*@OTHER)s/@.*//", "carol@OTHER", "carol"),
        ("RULE:[1:$1](car)s/.*/x/", "carol@OWN", "carol@OWN"),
        ("RULE:[1:$1@x] DEFAULT", "carol@OWN", "carol@OWN"),
        ("RULE:[2:$1-$2]s/(.)-(.)/$2$1/", "a/b@OWN", "ba/b"),
        ("RULE:[1:$1]s/a/o/g", "banana@OWN", "bonono"),
        (#"RULE:[1:$1]([\w-.]+)"#, "a-b.c@OWN", "a-b.c"),
        (#"RULE:[1:$1]([\w-.]+)"#, "a+b@OWN", "a+b@OWN"),
        (#"RULE:[1:$1](\w-\Q-\E[a-z0-9-.]+)"#, "a--b-.@OWN", "a--b-."),
    ])
    func `the first rule that fits makes the id`(_ rules: String, _ name: String, _ id: String)
        throws
    {
        #expect(try names(rules).id(of: name, defaultRealm: "OWN") == id)
    }

    @Test(arguments: [
        "", "a", "@OWN", "a/@OWN", "a/b/c@OWN", "a\\/b@OWN", "a\\@b@OWN", "WELLKNOWN/ANONYMOUS@OWN",
    ])
    func `an ambiguous or anonymous principal has no id`(_ name: String) throws {
        #expect(try names("DEFAULT").id(of: name, defaultRealm: "OWN") == nil)
    }

    @Test(arguments: [
        "default", "RULE:[1:$2]", "RULE:[:$1]", "RULE:[1:$1]([)", "RULE:[1:$1]s/a/$1/",
        "RULE:[1:$1]s/a/b", "RULE:[1:$1]/L", "RULE:[1:$1]s/\\b/:/", "RULE:[1:$1]s/a/\\/",
    ])
    func `a wrong rule is refused`(_ rules: String) {
        #expect(throws: ConfigurationProblem.self) { try names(rules) }
    }

    @Test(arguments: [
        ("", "zookeeper/_HOST"), ("zookeeper.sasl.client.username=zk", "zk/_HOST"),
        ("zookeeper.server.realm=R", "zookeeper/_HOST@R"),
        ("zookeeper.server.principal=a/b@C\nzookeeper.server.realm=R", "a/b@C"),
    ])
    func `a client's settings name the principal of the servers`(_ text: String, _ name: String)
        throws
    {
        #expect(
            try ClientConfiguration(text).kerberos.serverPrincipal(service: "zookeeper") == name)
    }
}
