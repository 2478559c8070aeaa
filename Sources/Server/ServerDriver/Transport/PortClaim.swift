// Holds a client port while the server reads its data. Apache's server takes no lock on its data, but it
// opens its client port before it reads them. So of two servers with one zoo.cfg, one gets to the data.

import NIOCore
import SystemCalls

/// A port that no other program can open until this claim ends.
///
/// Clients are refused meanwhile.
final class PortClaim {
    /// The result of an attempt.
    enum Outcome {
        case held(PortClaim)
        /// Another program has the port.
        case taken
        /// The address is not one of this machine, or has no port to hold.
        ///
        /// The server says so when it opens the port.
        case unknown
    }

    private let descriptor: CInt

    private init(_ descriptor: CInt) { self.descriptor = descriptor }

    deinit { Descriptor.close(descriptor) }

    /// Tries to take a port, at all addresses of this machine if `address` is nil.
    static func take(_ address: String?, _ port: UInt16) -> Outcome {
        var isTaken = false
        // As the server opens it later: for IPv6 and IPv4, or only for IPv4.
        for host in address.map({ [$0] }) ?? ["::", "0.0.0.0"] where port != 0 {
            guard
                let place = try? SocketAddress.makeAddressResolvingHost(host, port: Int(port))
                    .networkAddress,
                let descriptor = try? StreamSocket.open(for: place)
            else { continue }
            StreamSocket.set(.reuseAddress, true, on: descriptor)
            if place.isIPv6 { StreamSocket.includeIPv4(in: descriptor) }
            do {
                try StreamSocket.bind(descriptor, to: place)
                try makeExclusive(descriptor)
                return .held(PortClaim(descriptor))
            } catch {
                isTaken = isTaken || error == .addressInUse
                Descriptor.close(descriptor)
            }
        }
        return isTaken ? .taken : .unknown
    }

    /// Prevents other programs from opening the port as long as this socket is open.
    ///
    /// Two reusable sockets can have the same port until one of them listens. So this one listens for a
    /// moment. Where a socket does not keep its port after that, nothing is done.
    private static func makeExclusive(_ descriptor: CInt) throws(SystemError) {
        #if !canImport(Darwin)
            try StreamSocket.listen(descriptor, backlog: 1)
            StreamSocket.set(.reuseAddress, false, on: descriptor)
            StreamSocket.stopReceiving(descriptor)
        #endif
    }
}
