import AviaryRecords
import Testing

@testable import AviaryClient

/// The sequence of the events of a watch.
@Suite struct WatchEventsTests {
    private func event(_ number: Int) -> WatchEvent {
        WatchEvent(kind: .dataChanged, path: "/a", zxid: Zxid(Int64(number)))
    }

    @Test func `a program that reads too slowly learns that it has missed changes`() async throws {
        let (stream, continuation) = AsyncStream.makeStream(of: WatchEvent.self)
        let publisher = WatchPublisher("/a", continuation)
        let max = WatchPublisher.unreadMax
        for number in 0..<(max + 10) { publisher.publish(event(number)) }
        var reader = WatchEvents(stream, publisher) {}.makeAsyncIterator()
        for number in 0..<max { #expect(try await reader.next() == event(number)) }
        #expect(try await reader.next()?.kind == .changesMissed)
        publisher.publish(event(7))
        publisher.finish()
        #expect(try await reader.next() == event(7))
        #expect(try await reader.next() == nil)
    }

    @Test func `the sequence ends with the session, and says why`() async {
        let (stream, continuation) = AsyncStream.makeStream(of: WatchEvent.self)
        let publisher = WatchPublisher("/a", continuation)
        publisher.publish(WatchEvent(kind: .sessionEnded, path: "/a", zxid: Zxid(-1)))
        let events = WatchEvents(stream, publisher) { () throws(ZooKeeperError) in
            throw ZooKeeperError(.sessionExpired)
        }
        await #expect(throws: ZooKeeperError(.sessionExpired)) {
            for try await event in events { Issue.record("\(event)") }
        }
    }

    @Test func `session timeouts fit into the protocol`() {
        var options = ZooKeeperClient.Options()
        #expect(options.timeout == 30_000)
        options.sessionTimeout = .milliseconds(4_500)
        #expect(options.timeout == 4_500)
        options.sessionTimeout = .seconds(1 << 40)
        #expect(options.timeout > 2_000_000_000)
        options.sessionTimeout = .seconds(-3)
        #expect(options.timeout == 1)
    }
}
