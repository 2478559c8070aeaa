import AviaryJute
import AviaryRecords
import Configuration
import Testing

@testable import ServerCore

/// The decisions in logins with Kerberos, with the test in the place of the library.
struct KerberosLoginTests {
    @Test(arguments: [KerberosStep.unavailable("busy"), .failed("wrong")])
    func `only a failed login gets an error that ends the session`(_ step: KerberosStep) throws {
        let server = try StandaloneServer { $0.access.acceptsKerberos = true }
        let client = try server.client()
        client.send {
            RequestHeader(xid: Xid(1), type: .sasl).write(to: &$0)
            $0.writeBuffer([0x60] as [UInt8])
        }
        // The answer to an earlier write resumes a connection like this.
        let connection = try #require(server.replica.clients[client.id])
        server.replica.resume(connection)
        #expect(connection.isPaused && client.takeBytes().isEmpty)
        server.replica.kerberosChecked(client.id, step, server.now)
        server.perform()
        #expect(client.isClosed && client.takeBytes().isEmpty == (step == .unavailable("busy")))
    }

    private func admitted(_ others: [String]?, canChange: Bool) -> [String] {
        var admission = PeerAdmission(
            own: ["zk/a@R"].compactMap { KerberosPrincipal($0) },
            others: others?.compactMap { KerberosPrincipal($0) }, membersCanChange: canChange)
        admission.hosts = ["B"]
        return ["zk/a@R", "zk/b@R", "zk/new@R", "zk/b@OTHER", "hdfs/b@R", "zk@R"]
            .filter(admission.admits)
    }

    @Test func `a server admits its own service and realm, and whom the key names`() {
        let members = ["zk/a@R", "zk/b@R"]
        #expect(admitted(nil, canChange: false) == members)
        #expect(admitted(nil, canChange: true) == members + ["zk/new@R"])
        #expect(admitted([], canChange: true) == members)
        #expect(admitted(["hdfs/*@R", "zk@R"], canChange: true) == members + ["hdfs/b@R", "zk@R"])
    }

    @Test func `a dialed server cannot skip its proof`() {
        var login = DialedKerberosLogin()
        _ = login.checked(.send([0x60]))
        let success = PeerLoginPacket(.succeeded).encoded
        var early = login
        #expect(early.received(success) == .refuse("its login has steps in the wrong order"))
        #expect(login.received(PeerLoginPacket(.underWay, [1]).encoded) == .check([1]))
        _ = login.checked(.proved("zk/b@R", last: [2]))
        #expect(login.received(success + [7]) == .goOn([7]))
    }
}
