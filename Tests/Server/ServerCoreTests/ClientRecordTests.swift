// What a server records about its clients.

import AviaryJute
import AviaryRecords
import Formats
import Storage
import Testing

@testable import ServerCore

struct ClientRecordTests {
    private func server() throws -> StandaloneServer {
        try StandaloneServer { $0.recordsClients = true }
    }

    private func said(_ server: StandaloneServer) -> [String] {
        server.clientRecords.map { record in
            let users = record.identities.map { "\($0.scheme):\($0.id)" }.joined(separator: ",")
            return "\(record.event) \(record.client) \(users)"
        }
    }

    @Test func `a record has the user's name and no secret`() throws {
        let server = try server()
        let client = try server.client(address: [10, 0, 0, 7])
        server.pass(5)
        #expect(try client.authenticate("digest", "alice:secret").error == .ok)
        #expect(try client.authenticate("digest", "alice:secret").error == .ok)
        #expect(try client.authenticate("ip", "").error == .ok)
        client.disconnect()
        #expect(
            said(server) == [
                "connected 10.0.0.7:1 ", "authenticated 10.0.0.7:1 digest:alice",
                "lost 10.0.0.7:1 digest:alice",
            ])
        #expect(server.clientRecords.allSatisfy { $0.session == client.session })
        #expect(server.clientRecords.map(\.time) == [1000, 1005, 1005])
    }

    @Test func `a record says how the connection has ended`() throws {
        let server = try server()
        let first = try server.client()
        // Connections without a session leave no record.
        _ = try server.connection()
        _ = try server.word("ruok")
        let second = try server.client(takingOver: first.session)
        #expect(first.isClosed)
        try second.ask(.closeSession)
        #expect(
            server.clientRecords.map(\.event) == [.connected, .closed, .connected, .closed])
        _ = try server.client()
        _ = server.replica.administer(.shedConnections, ["percentage": "100"], server.now)
        server.perform()
        #expect(server.clientRecords.last?.event == .shed)
    }

    @Test func `a client cannot fill the memory with names`() throws {
        let server = try server()
        let client = try server.client()
        for number in 0..<20 {
            let name = "\(number)" + String(repeating: "x", count: 3000)
            #expect(try client.authenticate("digest", "\(name):").error == .ok)
        }
        let last = try #require(server.clientRecords.last)
        #expect(last.identities.count == 8 && last.size < 10_000)
    }

    /// Asks for the records from a number on; returns them, and the number of the next one.
    private func ask(
        _ server: StandaloneServer, from number: Int64, isAdministrator: Bool = true
    ) -> (records: [ClientRecord], next: Int64)? {
        let answer = server.replica.administer(
            .connections, ["records": "\(number)"], isAdministrator: isAdministrator, server.now)
        let fields = Dictionary(uniqueKeysWithValues: answer.fields.map { ($0.name, $0.value) })
        guard case .list(let lines)? = fields["client_records"],
            case .integer(let next)? = fields["next_client_record"]
        else { return nil }
        let records = lines.compactMap { line -> ClientRecord? in
            guard case .string(let text) = line else { return nil }
            return ClientRecord(line: Array(text.utf8)[...])
        }
        return (records, Int64(next))
    }

    @Test func `an administrator gets each record once`() throws {
        let server = try server()
        let client = try server.client()
        let first = try #require(ask(server, from: 0))
        // The connection is open, and its record is among the last ones.
        #expect(Set(first.records.map(\.session)) == [client.session])
        #expect(try #require(ask(server, from: first.next)).records.isEmpty)
        client.disconnect()
        let second = try #require(ask(server, from: first.next))
        #expect(second.records == Array(server.clientRecords.suffix(1)))
        #expect(ask(server, from: 0, isAdministrator: false) == nil)
    }

    @Test func `a late administrator gets the open connections again`() throws {
        let server = try server()
        let old = try server.client(address: [10, 0, 0, 7])
        let next = try #require(ask(server, from: 0)).next
        // Records with long names fill the memory for them soon.
        for _ in 0..<100 {
            let busy = try server.client()
            for number in 0..<8 {
                let name = "\(number)" + String(repeating: "x", count: 300)
                #expect(try busy.authenticate("digest", "\(name):").error == .ok)
            }
            busy.disconnect()
        }
        let found = try #require(ask(server, from: next)).records
        #expect(found.first?.session == old.session && found.count < 800)
    }

    @Test func `nothing is recorded if the settings say so`() throws {
        let server = try StandaloneServer()
        let client = try server.client()
        #expect(try #require(ask(server, from: 0)).records.isEmpty)
        client.disconnect()
        #expect(server.clientRecords.isEmpty)
    }
}
