// Member lines as ZooKeeper 3.10 writes them, and as users type and copy them.

import AviaryRecords
import Configuration
import Testing

struct MemberLineTests {
    /// Every form that ZooKeeper 3.10 accepts, and the form in which it writes the line.
    @Test(arguments: [
        ("a:1:2;2181;2281", "a:1:2:participant;0.0.0.0:2181;0.0.0.0:2281"),
        ("a:1:2:observer;b:2181;c:2281", "a:1:2:observer;b:2181;c:2281"),
        ("a:1:2;;2281", "a:1:2:participant;;0.0.0.0:2281"),
        ("a:1:2;;[::1]:2281", "a:1:2:participant;;[::1]:2281"),
        ("a:1:2;2181;", "a:1:2:participant;0.0.0.0:2181"),
        ("a:1:2;", "a:1:2:participant"), ("a:1:2;;", "a:1:2:participant"),
    ])
    func `the client address for TLS is the third part of a member line`(
        line: String, written: String
    ) throws {
        let member = try Member(id: ServerID(1), parsing: line)
        #expect(member.description == written)
        #expect(try Member(id: ServerID(1), parsing: written) == member)
    }

    @Test(arguments: ["a:1:2;1;2;3", "a:1:2;;x", "a:1:2;;a:b:3", "a:1:2;;0", "a:1:2;0", ";2181"])
    func `an invalid member line is refused`(line: String) {
        #expect(throws: MembershipProblem.self) { try Member(id: ServerID(1), parsing: line) }
    }

    /// Spaces, the no-break space of web pages, and the end of a line from Windows.
    @Test(arguments: [
        "a:1:2;2181 ", "a:1:2;2181\u{a0}", " a : 1 : 2 ; 2181\t", "a:1:2;2181\r", "a:1:2 ;2181",
    ])
    func `spaces in a member line are ignored`(line: String) throws {
        let member = try Member(id: ServerID(1), parsing: line)
        #expect(member.description == "a:1:2:participant;0.0.0.0:2181")
        let joining = try Membership(version: 1, members: []).changed(
            joining: "server.1=\(line)", leaving: nil)
        #expect(joining.members == [member])
        #expect(try Membership(replacement: "server.1=\(line)").members == [member])
    }

    @Test func `a dynamic file may have a byte-order mark and Windows line ends`()
        throws
    {
        let text = "\u{feff}server.0=a:1:2;3\r\nserver.300=b:1:2;;4 \r\n"
        let members = try DynamicFile.parse(text, file: "zoo.cfg.dynamic")
        #expect(members.members.map(\.id) == [ServerID(0), ServerID(300)])
        #expect(try Membership(replacement: text).members == members.members)
    }

    // MARK: Ids

    @Test func `ids that could generate the same session ids are refused in files from users`() {
        let text = "server.1=a:1:2;3\nserver.257=b:1:2;3"
        #expect(throws: ConfigurationProblem.self) {
            try DynamicFile.parse(text, file: "zoo.cfg.dynamic")
        }
        let (_, problems) = ServerConfiguration.parse("dataDir=/d\n\(text)", file: "zoo.cfg")
        #expect(problems.first?.message.contains("1 and 257") == true)
    }

    /// Refusing it would keep a server out of a running ensemble.
    @Test func `a configuration that an ensemble has agreed on is accepted with such ids`() throws {
        let text = "server.1=a:1:2;3\nserver.257=b:1:2;0"
        #expect(try DynamicFile.parse(text, file: "zoo.cfg.dynamic.100000000").members.count == 2)
        #expect(try Membership(text: Array("\(text)\nversion=0".utf8)).members.count == 2)
    }

    @Test func `an unknown key in a configuration is refused, because it may change the votes`() {
        for text in ["server.1=a:1:2;3\noracle.1=x", "dataDir=/x"] {
            #expect(throws: MembershipProblem.self) { try Membership(text: Array(text.utf8)) }
        }
    }

    @Test func `a configuration without a voter is refused`() throws {
        #expect(throws: MembershipProblem.self) { try Membership(governing: []) }
        #expect(throws: MembershipProblem.self) {
            try Membership(governing: Array("server.1=a:1:2:observer;3".utf8))
        }
        #expect(try Membership(governing: Array("server.1=a:1:2;3".utf8)).voters.count == 1)
    }

    // MARK: zoo.cfg

    @Test(arguments: [
        ("a:1:2;3", "secureClientPort=2 secureClientPortAddress=a"),
        ("a:1:2;;3", "clientPort=1 secureClientPort=3"),
        ("a:1:2;3;b:4", "secureClientPort=4 secureClientPortAddress=b"),
    ])
    func `the keys of the client ports are replaced by the server's own line`(
        line: String, kept: String
    ) throws {
        let old = PropertiesFile("clientPort=1\nsecureClientPort=2\nsecureClientPortAddress=a\n")
        let own = try Member(id: ServerID(1), parsing: line)
        let new = DynamicFile.rewrite(old.entries, dynamicFile: "d", own: own)
        #expect(new.split(separator: "\n").joined(separator: " ") == "\(kept) dynamicConfigFile=d")
    }
}
