package import NIOCore
package import NIOPosix
import SystemCalls

/// The result of a name lookup.
///
/// A dial with it asks no DNS server, so slow DNS does not use up the time for the connection.
package struct ResolvedHost: Sendable {
    /// The addresses in the resolver's order, without a port.
    package var addresses: [SocketAddress] = []
    /// Whether DNS has failed, so that the name may have addresses all the same.
    package var isUnanswered = false

    /// Asks the resolver, which can block for many seconds.
    package init(lookingUp host: String) {
        do {
            addresses = try NetworkAddress.resolve(host, 0, version: nil, isNumeric: false)
                .compactMap(\.numericHost)
                .compactMap { try? SocketAddress.makeAddressResolvingHost($0, port: 0) }
        } catch { isUnanswered = error.isTemporary }
    }
}

extension ClientBootstrap {
    /// Lets `connect(host:port:)` try these addresses, in place of a lookup.
    package func dialing(_ addresses: [SocketAddress], on loop: any EventLoop) -> ClientBootstrap {
        resolver(FixedResolver(addresses: addresses, loop: loop))
    }
}

private struct FixedResolver: Resolver, Sendable {
    let addresses: [SocketAddress]
    let loop: any EventLoop

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        answer(.inet, port)
    }

    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        answer(.inet6, port)
    }

    func cancelQueries() {}

    private func answer(
        _ family: NIOBSDSocket.ProtocolFamily, _ port: Int
    ) -> EventLoopFuture<[SocketAddress]> {
        var found = UInt16(exactly: port) == nil ? [] : addresses.filter { $0.protocol == family }
        for index in found.indices { found[index].port = port }
        return loop.makeSucceededFuture(found)
    }
}
