import AviaryRecords
import NIOCore
import NIOPosix
import Simulation
import Storage
import Testing

@testable import ServerDriver

@Test func `of too many clients at once, some are counted in place of a record`() throws {
    let fileSystem = SimulatedFileSystem()
    try fileSystem.makeDirectory("/data")
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let pool = NIOThreadPool(numberOfThreads: 1)
    pool.start()
    let loop = group.next()
    let recorder = ClientRecorder(
        ClientRecordFile(in: "/data", of: fileSystem, sizeMax: 64 << 20), loop: loop, pool: pool,
        serverLog: ServerLog(name: "test"))
    let all = 50_000
    try loop.submit {
        for number in 1...all {
            recorder.take(
                ClientRecord(
                    time: 1, event: .connected, session: SessionID(Int64(number)),
                    client: Endpoint(host: "10.0.0.7", port: 1), identities: []))
        }
        recorder.write()
    }.wait()
    // A pool that ends drops what it has not begun.
    try pool.runIfActive(eventLoop: loop) {}.wait()
    try pool.syncShutdownGracefully()
    try group.syncShutdownGracefully()
    var count = 0
    try ClientRecordFile.read("/data", of: fileSystem) { _ in count += 1 }
    #expect(count > 10_000 && count < all)
    let text = fileSystem.content(of: "/data/aviary-clients") ?? []
    let end = "# \(all - count) records are missing: too many clients came at once.\n"
    #expect(text.suffix(end.utf8.count).elementsEqual(end.utf8))
}
