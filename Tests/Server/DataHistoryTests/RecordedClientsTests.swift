// The clients of transactions, out of the records of several servers.

import AviaryJute
import AviaryRecords
import Simulation
import Storage
import Testing

@testable import DataHistory

private func record(
    _ time: Int64, _ event: ClientRecord.Event, port: UInt16, as user: ByteString? = nil
) -> ClientRecord {
    ClientRecord(
        time: time, event: event, session: SessionID(5),
        client: Endpoint(host: "10.0.0.7", port: port),
        identities: user.map { [Identity(scheme: "digest", id: $0)] } ?? [])
}

private func header(
    _ time: Int64, session: Int64 = 5, cxid: Int32 = 3
) -> TransactionHeader {
    TransactionHeader(
        session: SessionID(session), cxid: Xid(cxid), zxid: Zxid(1), time: time, type: .setData)
}

@Test func `a transaction belongs to the connection that the session had then`() {
    var clients = RecordedClients()
    // The session moves to another server, and comes back.
    for each in [
        record(100_000, .connected, port: 1), record(100_001, .authenticated, port: 1, as: "alice"),
        record(200_000, .lost, port: 1, as: "alice"), record(400_000, .connected, port: 3),
        record(300_000, .connected, port: 2), record(350_000, .closed, port: 2),
    ] { clients.take(each) }
    // A new file repeats connections that are open.
    clients.take(record(400_000, .connected, port: 3))
    clients.sort()
    func client(_ time: Int64, cxid: Int32 = 3) -> String? {
        clients.connection(of: header(time, cxid: cxid))?.account
    }
    #expect(client(99_999, cxid: 0) == "10.0.0.7:1 as digest:alice")
    #expect(client(150_000) == "10.0.0.7:1 as digest:alice")
    #expect(client(300_000) == "10.0.0.7:2" && client(500_000) == "10.0.0.7:3")
    // These came through a server without records.
    #expect(client(50_000) == nil && client(250_000) == nil)
    // No client asks for the end of a session that has expired.
    #expect(client(250_000, cxid: 0) == "10.0.0.7:1 as digest:alice")
    #expect(clients.connection(of: header(150_000, session: 6)) == nil)
}

@Test(arguments: [
    (ClientRecord.Event.lost, 61_000, "; the connection was lost at 1970-01-01T00:01:01.000Z"),
    (.closed, 70_001, "; the connection was still open"),
    (.shed, 61_000, "; an administrator disconnected the client at 1970-01-01T00:01:01.000Z"),
])
func `an expired session has a reason`(end: ClientRecord.Event, time: Int64, reason: String) {
    var clients = RecordedClients()
    clients.take(record(60_000, .connected, port: 1))
    clients.take(record(time, end, port: 1))
    let expiry = header(70_000, cxid: 0)
    let event = ZnodeHistory.Event(header: expiry, change: .removed(.expiredSession))
    let line = event.line(from: clients.connection(of: expiry))
    #expect(line.hasSuffix("heard nothing from the client\(reason)"))
    #expect(line.contains("  session 0x5 from 10.0.0.7:1  removed"))
    #expect(event.line(from: nil).contains("  session 0x5, address not recorded  removed"))
}

@Test func `a search finds what a look at each transaction finds`() throws {
    let fileSystem = SimulatedFileSystem()
    let directories = DataDirectories(data: "/data")
    var written = WrittenHistory(count: 2000)
    try written.write(to: directories, in: fileSystem)
    let place = try DataPlace(directories, in: fileSystem)
    let path = WrittenHistory.path(7)
    var all = ZnodeHistory(of: path)
    var scan = try LogScan(place.logs, in: fileSystem)
    var count = 0
    while let (entry, _, _) = try scan.next() {
        all.take(try Transaction(decoding: entry.bytes))
        count += 1
    }
    #expect(count == 2000)

    var found = ZnodeHistory(of: path)
    var search = try LogScan(place.logs, in: fileSystem)
    while let (entry, _, _) = try search.next(where: { found.concerns($0) }) {
        found.take(try Transaction(decoding: entry.bytes))
    }
    #expect(found.events == all.events && found.events.count > 3)
    let (last, lastFound) = (scan.last, search.last)
    #expect(last == lastFound)

    // A wrong byte in any transaction is found, also if the search is not about it.
    let log = try #require(place.logs.first)
    var bytes = try #require(fileSystem.content(of: log.path))
    bytes[100_000] ^= 1
    fileSystem.install(bytes, at: log.path)
    var damaged = try LogScan(place.logs, in: fileSystem)
    do throws(StorageError) {
        _ = try damaged.next { _ in false }
        Issue.record("the damage was not found")
    } catch {
        let last = damaged.last ?? .none
        #expect(error.path == log.path && error.offset != nil)
        #expect(error.advice == "all transactions up to \(last) can be read")
    }
}
