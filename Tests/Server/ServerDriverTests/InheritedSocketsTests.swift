import Foundation
import SystemCalls
import Testing

@testable import ServerDriver

/// The sockets that a launcher has bound for a server.
@Suite struct InheritedSocketsTests {
    /// Returns a socket at a port of this machine that another reusable socket may share until one of them
    /// listens; nil if the port is taken.
    private func reserve(_ port: Int) -> CInt? {
        let loopback = NetworkAddress(isLoopback: true, port: port)
        guard let descriptor = try? StreamSocket.open(for: loopback) else { return nil }
        StreamSocket.set(.reuseAddress, true, on: descriptor)
        if (try? StreamSocket.bind(descriptor, to: loopback)) != nil { return descriptor }
        close(descriptor)
        return nil
    }

    @Test(.enabled(if: OwnMachine.isLinux, "only Linux reserves a port that does not listen"))
    func `no other program can take the port before the server has opened it`() throws {
        let bound = try #require(reserve(0))
        defer { close(bound) }
        unsafe setenv("AVIARY_LISTEN_FDS", "election=\(bound)", 1)
        let sockets = InheritedSockets()
        #expect(sockets.take(.election) == bound)
        #expect(reserve(StreamSocket.port(of: bound)) == nil)
    }
}
