internal import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// A port that is bound before its server starts, and then passed to the server.
///
/// So two launchers never compete for the same port.
package struct PortReservation {
    package let descriptor: CInt
    package let port: Int

    /// Binds `port`; if it is taken, binds another one, provided that `orAny` allows it.
    ///
    /// The other port is 10, 20 and so on higher. If possible, it is below the ports that the system
    /// gives to outgoing connections: one of those could use it when the server starts again.
    ///
    /// With `isLoopback`, only this machine can connect.
    ///
    /// A port is also taken if another server answers there at any address of `localhost`, because
    /// clients would reach that server.
    package static func take(_ port: Int, isLoopback: Bool, orAny: Bool) -> PortReservation? {
        if let taken = bindUnanswered(port, isLoopback) { return taken }
        guard orAny else { return nil }
        let end = port < 32768 ? 32768 : 65536
        for candidate in stride(from: port + 10, to: min(port + 5000, end), by: 10) {
            if let free = bindUnanswered(candidate, isLoopback) { return free }
        }
        // The system takes a port back that it has chosen itself when the socket stops listening. So
        // bind its number again.
        for _ in 0..<10 {
            guard let chosen = bind(0, isLoopback) else { return nil }
            chosen.close()
            if let free = bindUnanswered(chosen.port, isLoopback) { return free }
        }
        return nil
    }

    /// Binds the port of a server that restarts, even if another server answers there by IPv6.
    ///
    /// The ensemble needs its server more than it needs a port of its own.
    package static func takeBack(_ port: Int, isLoopback: Bool) -> PortReservation? {
        bind(port, isLoopback)
    }

    /// Whether a program accepts connections at this port of a loopback address.
    package static func isAnswered(_ port: Int, at address: String) -> Bool {
        guard port != 0, let place = FourLetterClient.resolve(address, port).first else {
            return false
        }
        let descriptor = Platform.connectWithoutWaiting(place)
        guard descriptor >= 0 else { return false }
        defer { _ = Platform.close(descriptor) }
        var polled = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        return unsafe poll(&polled, 1, 100) == 1 && Platform.failure(of: descriptor) == 0
    }

    private static func bindUnanswered(_ port: Int, _ isLoopback: Bool) -> PortReservation? {
        #if canImport(Darwin)
            // Unlike Linux, this system binds one address beside a listener at all addresses.
            if isAnswered(port, at: "127.0.0.1") {
                errno = EADDRINUSE
                return nil
            }
        #endif
        guard let bound = bind(port, isLoopback) else { return nil }
        guard isAnswered(port, at: "::1") else { return bound }
        bound.close()
        errno = EADDRINUSE
        return nil
    }

    private static func bind(_ port: Int, _ isLoopback: Bool) -> PortReservation? {
        let descriptor = socket(AF_INET, Platform.streamSocket, 0)
        guard descriptor >= 0 else { return nil }
        set(SO_REUSEADDR, true, on: descriptor)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = UInt16(truncatingIfNeeded: port).bigEndian
        address.sin_addr.s_addr = isLoopback ? UInt32(0x7f00_0001).bigEndian : 0
        let length = socklen_t(MemoryLayout<sockaddr_in>.size)
        // The types of BSD socket addresses are designed to be cast to each other.
        let result = unsafe withUnsafePointer(to: &address) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe Platform.bind(descriptor, $0, length)
            }
        }
        guard result == 0, isExclusive(descriptor) else {
            _ = Platform.close(descriptor)
            return nil
        }
        var bound = sockaddr_in()
        var size = length
        _ = unsafe withUnsafeMutablePointer(to: &bound) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe getsockname(descriptor, $0, &size)
            }
        }
        // Use a high number, and close the descriptor in every child except the server that needs
        // it.
        let kept = fcntl(descriptor, F_DUPFD_CLOEXEC, 100)
        _ = Platform.close(descriptor)
        guard kept >= 0 else { return nil }
        return PortReservation(
            descriptor: kept, port: Int(UInt16(bigEndian: bound.sin_port)))
    }

    /// Prevents any other socket from binding the port, as long as this one is open.
    ///
    /// Two sockets with SO_REUSEADDR can bind the same port until one of them listens. Then another
    /// launcher would get the port too, and a server that becomes the leader much later could not
    /// open it. So this socket listens for a moment, and its address cannot be reused from then on.
    /// The server allows that again when it listens (InheritedSockets). On platforms where a socket
    /// does not stay bound after it has listened, nothing is done.
    private static func isExclusive(_ descriptor: CInt) -> Bool {
        #if canImport(Darwin)
            return true
        #else
            guard listen(descriptor, 1) == 0 else { return false }
            // This must come first: a socket that was bound before could listen in between.
            set(SO_REUSEADDR, false, on: descriptor)
            _ = shutdown(descriptor, CInt(SHUT_RD))
            return true
        #endif
    }

    /// Lets this process listen at the port although earlier connections to it are still closing.
    package func prepareToListen() { PortReservation.set(SO_REUSEADDR, true, on: descriptor) }

    /// Sets or clears an option of a socket.
    static func set(_ option: CInt, _ isSet: Bool, on descriptor: CInt) {
        var value: CInt = isSet ? 1 : 0
        unsafe setsockopt(
            descriptor, SOL_SOCKET, option, &value, socklen_t(MemoryLayout<CInt>.size))
    }

    /// Returns the same socket for a server that others reach at another port, through a detour.
    package func known(as port: Int) -> PortReservation {
        PortReservation(descriptor: descriptor, port: port)
    }

    /// Closes the launcher's copy of the socket; a server that has inherited the socket keeps it.
    package func close() { _ = Platform.close(descriptor) }
}

/// A port at which the servers of an ensemble reach each other.
package enum DetouredPort: String, Sendable {
    case election, quorum
}

/// Stands between the servers of an ensemble: it has their ports, and passes everything on.
package protocol PortDetour: AnyObject, Sendable {
    /// Takes the port `number` of a server, or another one if `orAny` allows it; returns the socket for
    /// the server, known as the port that was taken.
    func take(_ port: DetouredPort, _ number: Int, of server: Int, orAny: Bool) -> PortReservation?
}
