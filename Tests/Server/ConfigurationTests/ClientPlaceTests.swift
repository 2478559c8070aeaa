// The address for clients if both zoo.cfg and the server's own member line set it.

import AviaryRecords
import Configuration
import Testing

private typealias Place = (port: UInt16?, address: String?)

private func places(
    _ line: String, _ keys: String..., own: ServerConfiguration.OwnLineCertainty = .named
) throws -> (plain: Place, problems: [ConfigurationProblem]) {
    var (configuration, problems) = ServerConfiguration.parse(
        "dataDir=/d\nserver.1=h:1:2\(line)\n" + keys.joined(separator: "\n"), file: "zoo.cfg")
    let member = try #require(configuration.membership.members.first)
    problems += configuration.adoptClientPlaces(of: member, own, file: "zoo.cfg") {
        Set([$0, $1]) == ["localhost", "127.0.0.1"]
    }
    return ((configuration.clientPort, configuration.clientPortAddress), problems)
}

@Test(arguments: [
    ["clientPort=7"], [], ["clientPort=7", "clientPortAddress=127.0.0.1"],
    ["clientPort=7", "clientPortAddress=0.0.0.0"], ["clientPort=7", "clientPortAddress=localhost"],
])
func `a server listens for clients at the address in its own line`(_ keys: [String]) throws {
    let (plain, problems) = try places(";127.0.0.1:7", keys.joined(separator: "\n"))
    #expect(plain == (7, "127.0.0.1") && problems == [])
}

@Test func `without an address in the member line, zoo dot cfg decides`() throws {
    #expect(try places("", "clientPort=7", "clientPortAddress=b").plain == (7, "b"))
    #expect(try places(";7", "clientPort=7").plain == (7, nil))
}

@Test(arguments: [
    (";127.0.0.1:8", ["clientPort=7"], ["port 7 of every address", "port 8 of 127.0.0.1"]),
    (";7", ["clientPort=7", "clientPortAddress=a"], ["port 7 of a", "port 7 of every address"]),
    (";b:7", ["clientPort=7", "clientPortAddress=a"], ["port 7 of a", "port 7 of b"]),
])
func `contradictory addresses for clients are an error that names both`(
    _ line: String, _ keys: [String], _ named: [String]
) throws {
    let problem = try #require(try places(line, keys.joined(separator: "\n")).problems.first)
    #expect(problem.severity == .error)
    #expect(named.allSatisfy { problem.message.contains($0) })
}

@Test func `the TLS port follows the same rules`() throws {
    func secure(_ line: String, _ keys: String) throws -> (Place, [ConfigurationProblem]) {
        var (configuration, _) = ServerConfiguration.parse(
            "dataDir=/d\nserver.1=h:1:2\(line)\n\(keys)", file: "zoo.cfg")
        let member = try #require(configuration.membership.members.first)
        let problems = configuration.adoptClientPlaces(of: member, .named, file: "zoo.cfg") {
            $0 == $1
        }
        return (
            (configuration.secureClientPort, configuration.secureClientPortAddress), problems
        )
    }
    #expect(try secure(";;127.0.0.1:7", "secureClientPort=7").0 == (7, "127.0.0.1"))
    #expect(try secure(";8;7", "").0 == (7, nil))
    #expect(try secure(";8;7", "secureClientPort=9").1.map(\.severity) == [.error])
}

@Test func `a line that the ensemble has agreed on takes precedence over zoo dot cfg`() throws {
    let (plain, problems) = try places(";b:8", "clientPort=7", own: .agreed)
    #expect(plain == (8, "b") && problems == [])
}

@Test func `for a standalone server without myid, zoo dot cfg takes precedence`() throws {
    let (plain, problems) = try places(";b:8", "clientPort=7", own: .presumed)
    #expect(plain == (7, nil) && problems.map(\.severity) == [.warning])
    #expect(try places(";b:7", "clientPort=7", own: .presumed).plain == (7, "b"))
}
