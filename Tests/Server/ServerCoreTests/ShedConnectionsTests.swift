import Formats
import Testing

@testable import ServerCore

/// The command `shed_connections`, which spreads the clients of an ensemble over its servers again.
struct ShedConnectionsTests {
    private func shed(_ server: StandaloneServer, _ percentage: String?) -> AdminAnswer {
        let answer = server.replica.administer(
            .shedConnections, percentage.map { ["percentage": $0] } ?? [:], server.moment)
        server.perform()
        return answer
    }

    @Test(arguments: [(0, 0), (25, 10), (50, 20), (100, 40)])
    func `the wanted part of the clients is disconnected, and their sessions stay`(
        _ percentage: Int, _ count: Int
    ) throws {
        let server = try StandaloneServer()
        let clients = try (0..<40).map { _ in try server.client() }
        // Connections without a session, such as those of monitors, do not count.
        let monitor = try server.connection()
        let answer = shed(server, "\(percentage)")
        #expect(
            answer.fields == [
                JSONValue.Field("connections_shed", .integer(count)),
                JSONValue.Field("percentage_requested", .integer(percentage)),
            ])
        #expect(clients.count { $0.isClosed } == count && !monitor.isClosed)
        for client in clients where client.isClosed {
            #expect(try server.client(takingOver: client.session).session == client.session)
        }
    }

    @Test func `a small part of few clients is one of them now and then`() throws {
        let server = try StandaloneServer()
        var count = 0
        for _ in 0..<200 {
            let client = try server.client()
            _ = shed(server, "10")
            if client.isClosed { count += 1 } else { client.disconnect() }
            server.pass(1)
        }
        #expect((5...50).contains(count))
    }

    @Test(arguments: [nil, "", "x", "-1", "101", "2.5"])
    func `another number is refused, and disconnects no client`(_ percentage: String?) throws {
        let server = try StandaloneServer()
        let client = try server.client()
        let answer = shed(server, percentage)
        #expect(answer.status == 400 && answer.error?.contains("from 0 to 100") == true)
        #expect(!client.isClosed)
    }

    @Test(
        arguments: [
            ("{\"percentage\": 25}", ["percentage": "25"]),
            (" {\n\"percentage\" : \"25\" , \"x\":-1}\n", ["percentage": "25", "x": "-1"]),
            ("{}", [:]), ("", nil), ("25", nil), ("{\"a\": }", nil), ("{\"a\": 1,}", nil),
            ("{\"a\": 1", nil), ("{\"a\": 1} x", nil), ("{\"a\\\"\": 1}", ["a\"": "1"]),
            ("{\"a\": {}}", nil),
            ("{\"a", nil), ("{\"é\": \"ü\"}", ["é": "ü"]),
        ] as [(String, [String: String]?)])
    func `a body is an object of numbers and texts`(_ text: String, _ members: [String: String]?) {
        #expect(AdminCommand.parameters(ofBody: text) == members)
    }
}
