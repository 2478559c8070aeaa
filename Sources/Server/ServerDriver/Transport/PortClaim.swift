// Holds a client port while the server reads its data. Apache's server takes no lock on its data, but it
// opens its client port before it reads them. So of two servers with one zoo.cfg, one gets to the data.

import NIOCore
import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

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

    deinit { _ = Platform.close(descriptor) }

    /// Tries to take a port, at all addresses of this machine if `address` is nil.
    static func take(_ address: String?, _ port: UInt16) -> Outcome {
        var isTaken = false
        // As the server opens it later: for IPv6 and IPv4, or only for IPv4.
        for host in address.map({ [$0] }) ?? ["::", "0.0.0.0"] where port != 0 {
            guard let place = try? SocketAddress.makeAddressResolvingHost(host, port: Int(port))
            else { continue }
            let descriptor = socket(place.protocol.rawValue, Platform.streamSocket, 0)
            guard descriptor >= 0 else { continue }
            _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
            allowReuse(of: descriptor, true)
            if place.protocol == .inet6 { takeBothProtocols(descriptor) }
            let isBound = unsafe place.withSockAddr {
                unsafe Platform.bind(descriptor, $0, socklen_t($1)) == 0
            }
            if isBound, isExclusive(descriptor) { return .held(PortClaim(descriptor)) }
            isTaken = isTaken || errno == EADDRINUSE
            _ = Platform.close(descriptor)
        }
        return isTaken ? .taken : .unknown
    }

    /// Prevents other programs from opening the port as long as this socket is open.
    ///
    /// Two reusable sockets can have the same port until one of them listens. So this one listens for a
    /// moment. Where a socket does not keep its port after that, nothing is done.
    private static func isExclusive(_ descriptor: CInt) -> Bool {
        #if canImport(Darwin)
            return true
        #else
            guard listen(descriptor, 1) == 0 else { return false }
            allowReuse(of: descriptor, false)
            _ = shutdown(descriptor, CInt(SHUT_RD))
            return true
        #endif
    }

    /// Lets a socket for all addresses have the port for IPv4 too, whatever the system's default is.
    private static func takeBothProtocols(_ descriptor: CInt) {
        var value: CInt = 0
        unsafe setsockopt(
            descriptor, CInt(IPPROTO_IPV6), IPV6_V6ONLY, &value,
            socklen_t(MemoryLayout<CInt>.size))
    }

    private static func allowReuse(of descriptor: CInt, _ isAllowed: Bool) {
        var value: CInt = isAllowed ? 1 : 0
        unsafe setsockopt(
            descriptor, SOL_SOCKET, SO_REUSEADDR, &value, socklen_t(MemoryLayout<CInt>.size))
    }
}
