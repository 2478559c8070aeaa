import AviaryJute
import AviaryRecords
import Configuration
import ServerCore
import ServerProbes
import Testing

@testable import Commands
@testable import ServerDriver

struct ConsoleCommandTests {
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
            return ShownServer(place: ProbeAddress(host: "zk\(id)", port: 2181), glance: glance)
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
