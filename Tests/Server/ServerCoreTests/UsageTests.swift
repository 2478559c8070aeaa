import AviaryJute
import AviaryRecords
import Formats
import Testing

@testable import ServerCore

/// The command `top`, from requests to the answer.
struct UsageTests {
    private func top(
        _ server: StandaloneServer, _ view: UsageView, isAdministrator: Bool = true
    ) -> [UsageReport.Row] {
        server.replica.usage(
            by: view, for: [], isAdministrator: isAdministrator, server.moment
        ).rows
    }

    /// Returns clients with addresses of their own, each with a little traffic.
    private func clients(_ server: StandaloneServer) throws -> [RawClient] {
        let all = try (1...20).map { try server.client(address: [10, 0, 0, $0]) }
        try all[0].create("/quiet")
        for client in all { _ = try client.watchable(.exists, "/quiet") }
        return all
    }

    @Test func `the client of large answers is named, with its request`() throws {
        let server = try StandaloneServer()
        let all = try clients(server)
        try all[0].create("/large", Array(repeating: 7, count: 100_000))
        // The clients have connected earlier.
        server.pass(3500)
        for _ in 0..<30 { _ = try all[6].watchable(.getData, "/large") }
        let client = try #require(top(server, .client).first)
        #expect(client.key == "10.0.0.7" && client.partner == "getData /large")
        #expect(client.shareOf == .sent && client.share > 0.9)
        #expect(top(server, .connection).first?.key == "10.0.0.7:1")
        let path = top(server, .path).first
        #expect(path?.key == "/large" && path?.partner == "10.0.0.7")
        #expect(top(server, .kind).first?.key == "getData")
    }

    @Test func `a read behind a write counts with its answer`() throws {
        let server = try StandaloneServer()
        let all = try clients(server)
        try all[0].create("/large", Array(repeating: 7, count: 100_000))
        server.isDiskHeld = true
        all[3].send { writer in
            RequestHeader(xid: Xid(90), type: .setData).write(to: &writer)
            SetDataRequest(path: "/quiet", data: [], version: -1).write(to: &writer)
        }
        for xid in 91...99 as ClosedRange<Int32> {
            all[3].send { writer in
                RequestHeader(xid: Xid(xid), type: .getData).write(to: &writer)
                WatchableRequest(path: "/large", watch: false).write(to: &writer)
            }
        }
        server.isDiskHeld = false
        server.perform()
        let client = try #require(top(server, .client).first)
        #expect(client.key == "10.0.0.4" && client.shareOf == .sent)
    }

    @Test func `the client whose writes notify all others is named`() throws {
        let server = try StandaloneServer()
        let all = try clients(server)
        for _ in 0..<40 {
            for client in all { _ = try client.watchable(.getData, "/quiet", watch: true) }
            try all[11].setData("/quiet", [])
        }
        let client = try #require(top(server, .client).first)
        #expect(client.key == "10.0.0.12" && client.partner == "setData /quiet")
        #expect(client.shareOf == .notifications)
        let watch = top(server, .watch)
        #expect(watch.map(\.key) == ["/quiet"] && watch.first?.partner == "10.0.0.12")
    }

    @Test func `the client that opens sessions is named`() throws {
        let server = try StandaloneServer()
        _ = try clients(server)
        server.pass(20_000)
        for _ in 0..<40 { try server.client(address: [10, 0, 0, 99]).disconnect() }
        let client = try #require(top(server, .client).first)
        #expect(client.key == "10.0.0.99" && client.shareOf == .sessions)
        #expect(client.partner == "connect")
    }

    @Test func `a client that has gone makes room for the next one at once`() throws {
        let server = try StandaloneServer()
        let all = try clients(server)
        for client in all {
            try client.ask(.addWatch) {
                AddWatchRequest(path: "/quiet", mode: .persistent).write(to: &$0)
            }
        }
        for _ in 0..<500 {
            try all[3].setData("/quiet", [])
            server.pass(10)
        }
        #expect(top(server, .client).first?.key == "10.0.0.4")
        all[3].disconnect()
        for _ in 0..<60 {
            try all[8].create("/large", Array(repeating: 7, count: 300_000))
            try all[8].delete("/large")
            server.pass(50)
        }
        let rows = top(server, .client)
        #expect(rows.first?.key == "10.0.0.9" && rows.first?.partner == "create /large")
        // The figures fade slowly, so that people can still read them.
        let gone = rows.first { $0.key == "10.0.0.4" }
        #expect(gone?.shareOf == .notifications && gone?.share == 1)
    }

    @Test func `a client that sends four letter words is named`() throws {
        let server = try StandaloneServer()
        _ = try clients(server)
        // The driver takes the output of several clients at once.
        for _ in 0..<40 {
            for (number, word) in [(30, "mntr"), (31, "ruok")] as [(UInt8, String)] {
                let client = try server.connection(address: [10, 0, 0, number])
                let bytes = Array(word.utf8)
                _ = server.replica.clientReceived(client.id, bytes.rawSpan, server.moment)
            }
            server.perform()
        }
        let rows = top(server, .client)
        #expect(rows.first?.key == "10.0.0.30" && rows.first?.partner == "mntr")
        let other = rows.first { $0.key == "10.0.0.31" }
        #expect(other?.partner == "ruok" && rows.first?.usage[.requests] == other?.usage[.requests])
        #expect(top(server, .kind).contains { $0.key == "ruok" })
    }

    @Test func `use fades within seconds`() throws {
        let server = try StandaloneServer()
        _ = try clients(server)
        #expect(!top(server, .client).isEmpty)
        server.pass(60_000)
        #expect(top(server, .client).isEmpty)
    }

    @Test func `only administrators see addresses, and others only what they may list`() throws {
        let server = try StandaloneServer()
        let all = try clients(server)
        try all[0].authenticate("digest", "u:p")
        let own = DigestCredential.identity(of: Array("u:p".utf8))
        try all[0].create("/secret", acl: [ACL(permissions: .all, identity: own)])
        try all[0].create("/secret/plan")
        for _ in 0..<30 { _ = try all[0].watchable(.exists, "/secret/plan") }
        #expect(top(server, .path).first?.key == "/secret/plan")
        #expect(top(server, .path, isAdministrator: false).first?.key == "/secret")
        let hidden = top(server, .client, isAdministrator: false)
        #expect(!hidden.isEmpty && hidden.allSatisfy { $0.key == nil })
        #expect(hidden.contains { $0.partner == "exists /secret" })
        for view in UsageView.allCases {
            let text = server.replica.administer(.top, ["by": view.rawValue], server.moment)
                .json(command: "top")
            #expect(!text.contains("10.0.0.") && !text.contains("plan"), "\(view)")
        }
    }

    @Test func `the answer names the clients of sessions that other servers ask for`() throws {
        let server = try StandaloneServer()
        let client = try clients(server)[4]
        func answer(_ parameters: [String: String], isAdministrator: Bool) -> AdminAnswer {
            server.replica.administer(
                .top, parameters, isAdministrator: isAdministrator, server.moment)
        }
        let wanted = ["sessions": "\(client.session),0x1,junk"]
        let clients = JSONValue.object([.init("\(client.session)", .string("10.0.0.5"))])
        #expect(answer(wanted, isAdministrator: true).fields.last == .init("clients", clients))
        #expect(!answer(wanted, isAdministrator: false).fields.contains { $0.name == "clients" })
        #expect(answer(["by": "colour"], isAdministrator: true).status == 400)
    }

    @Test func `Prometheus gets few series, and no address`() throws {
        let server = try StandaloneServer()
        let all = try clients(server)
        for number in 0..<200 {
            _ = try all[number % 3].watchable(.exists, Path("/quiet/\(number % 50)"))
            _ = try all[0].watchable(.exists, "/quiet")
        }
        let samples = server.replica.heaviestSamples
        #expect(samples.contains { $0.name == "heaviest_path_share" && $0.label == "/quiet" })
        #expect(samples.contains { $0.name == "heaviest_client_share" })
        for figure in ["requests_per_second", "bytes_sent_per_second", "time_share"] {
            #expect(
                samples.contains { $0.name == "heaviest_path_" + figure && $0.label == "/quiet" })
            #expect(samples.contains { $0.name == "heaviest_client_" + figure })
        }
        #expect(samples.count <= 16 * 7)
        #expect(!PrometheusText.write(samples).contains("10.0.0."))
    }
}
