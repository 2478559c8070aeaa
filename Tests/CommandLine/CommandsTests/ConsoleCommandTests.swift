import AviaryRecords
import Configuration
import ServerCore
import ServerProbes
import Testing

@testable import Commands
@testable import ServerDriver

struct ConsoleCommandTests {
    @Test func `a file leads the browser to the console, whatever the credential contains`() {
        let page = ConsoleCommand.page(
            to: "http://localhost:8080/console", as: "super:a b</script>\"é")
        #expect(
            page.contains(
                #"location.replace("http://localhost:8080/console#login=super%3Aa%20b%3C%2F"#
                    + #"script%3E%22%C3%A9")"#))
        #expect(page.components(of: "</script>") == 1)
        #expect(ConsoleCommand.page(to: "http://h/<", as: nil).contains("http://h/\\u003c\""))
    }

    @Test(arguments: [(1, "no-margin"), (2, "no-quorum")])
    func `the commands in the console's own findings can be typed`(
        silentCount: Int, code: String
    ) throws {
        let members = (1...3).map { id in
            Member(
                id: ServerID(Int64(id)), quorum: Endpoint(host: ByteString("zk\(id)"), port: 2888),
                election: Endpoint(host: ByteString("zk\(id)"), port: 3888), client: nil,
                role: .participant)
        }
        let membership = Membership(version: 1, members: members)
        let servers = (1...3).map { id in
            var glance = ServerGlance(id: ServerID(Int64(id)))
            glance.state = id <= silentCount ? .unreachable : .follower
            return ShownServer(place: ServerPlace(host: "zk\(id)", port: 2181), glance: glance)
        }
        let serving = Set(servers.dropFirst(silentCount).map(\.glance.id))
        let findings = ConsoleFinding.of(servers, QuorumMargin(membership, synced: serving))
        #expect(Set(findings.map(\.code)) == [code, "server-silent"])
        for finding in findings {
            let words = try #require(finding.remedy).split(separator: " ").map(String.init)
            #expect(words.first == "aviary")
            #expect(try AviaryCommand.parseAsRoot(Array(words.dropFirst())) is HealthCommand)
        }
    }
}

extension String {
    /// How often a text occurs.
    fileprivate func components(of text: String) -> Int {
        ranges(of: text).count
    }
}
