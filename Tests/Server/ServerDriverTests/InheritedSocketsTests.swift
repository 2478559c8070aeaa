import Foundation
import Testing

@testable import ServerDriver

/// The sockets that a launcher has bound for a server.
@Suite struct InheritedSocketsTests {
    /// Returns a socket at a port of this machine that another reusable socket may share until one of them
    /// listens; nil if the port is taken.
    private func reserve(_ port: UInt16) -> CInt? {
        let descriptor = socket(AF_INET, CInt(SOCK_STREAM.rawValue), 0)
        var value: CInt = 1
        unsafe setsockopt(
            descriptor, SOL_SOCKET, SO_REUSEADDR, &value, socklen_t(MemoryLayout<CInt>.size))
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        let size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let result = unsafe withUnsafePointer(to: &address) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe bind(descriptor, $0, size)
            }
        }
        if result == 0 { return descriptor }
        close(descriptor)
        return nil
    }

    private func port(of descriptor: CInt) -> UInt16 {
        var address = sockaddr_in()
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        _ = unsafe withUnsafeMutablePointer(to: &address) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe getsockname(descriptor, $0, &size)
            }
        }
        return UInt16(bigEndian: address.sin_port)
    }

    @Test func `no other program can take the port before the server has opened it`() throws {
        let bound = try #require(reserve(0))
        defer { close(bound) }
        unsafe setenv("AVIARY_LISTEN_FDS", "election=\(bound)", 1)
        let sockets = InheritedSockets()
        #expect(sockets.take(.election) == bound)
        #expect(reserve(port(of: bound)) == nil)
    }
}
