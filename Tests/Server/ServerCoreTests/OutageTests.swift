import AviaryRecords
import ServerCore
import Storage
import Testing

@testable import Simulation

@Test func `a member without a leader says once whom it has heard`() throws {
    let server = try ScriptedLeader(SimulatedFileSystem())
    func lines(after milliseconds: Int64) -> [String] {
        server.replica.reportOutage(
            Moment(monotonicMilliseconds: milliseconds, wallMilliseconds: milliseconds))
        server.pass(0)
        return server.lines.map(\.text).filter { $0.contains("has not served") }
    }
    #expect(lines(after: 1).isEmpty && lines(after: 10_000).isEmpty)
    #expect(lines(after: 10_001).map { $0.contains("has heard from no other voter") } == [true])
    #expect(lines(after: 60_000).map { $0.contains("A majority of the voters") } == [true])
}

@Test func `a member that copies data gets no advice about ports`() throws {
    let disk = try PreparedDisk()
    try disk.writeSnapshot(.zero)
    try disk.writeLog([Zxid(0x1_0000_0001)])
    let server = try ScriptedLeader(disk.fileSystem)
    try server.elect()
    for time: Int64 in [1, 10_001] {
        server.replica.reportOutage(Moment(monotonicMilliseconds: time, wallMilliseconds: time))
    }
    server.pass(0)
    let line = try #require(server.lines.map(\.text).first { $0.contains("has not served") })
    #expect(line.contains("it copies data from server 2") && !line.contains("majority"))
}
