// Connections for the small programs of the image: `nc` and `curl`.

import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Connects to a server, at the first of its addresses that answers.
struct Dialer {
    /// The reason why a connection failed.
    enum Failure: Error {
        /// The name has no address.
        ///
        /// The text is the resolver's reason.
        case unknownHost(String)
        /// No address has answered.
        ///
        /// The number is the error code of the last attempt.
        case noAnswer(CInt)
    }

    var host: String
    var port: Int
    /// 4 or 6 to try only addresses of that IP version; nil for both.
    var version: Int?
    /// Whether the host is a numeric address; names are then not resolved.
    var isNumeric = false
    /// Seconds to wait for each address.
    var seconds: Int?

    /// Returns a connected socket that does not block.
    func connect() throws(Failure) -> CInt {
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Dialer.stream
        unsafe hints.ai_family = version.map { $0 == 4 ? AF_INET : AF_INET6 } ?? AF_UNSPEC
        unsafe hints.ai_flags = AI_NUMERICSERV | (isNumeric ? AI_NUMERICHOST : 0)
        var found: UnsafeMutablePointer<addrinfo>?
        let code = unsafe getaddrinfo(host, String(port), &hints, &found)
        guard code == 0 else {
            throw .unknownHost(unsafe String(cString: gai_strerror(code)))
        }
        defer { unsafe freeaddrinfo(found) }
        var next = unsafe found
        var reason: CInt = 0
        while let address = unsafe next?.pointee {
            unsafe next = address.ai_next
            let descriptor = unsafe socket(
                address.ai_family, address.ai_socktype, address.ai_protocol)
            guard descriptor >= 0 else { continue }
            _ = fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) | O_NONBLOCK)
            let isStarted =
                unsafe Platform.connect(descriptor, address.ai_addr, address.ai_addrlen) == 0
                || errno == EINPROGRESS
            reason = isStarted ? outcome(descriptor) : errno
            if reason == 0 { return descriptor }
            close(descriptor)
        }
        throw .noAnswer(reason)
    }

    /// Returns the error code of a started connection; 0 if it is open.
    private func outcome(_ descriptor: CInt) -> CInt {
        guard
            let events = Dialer.wait(
                [pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)],
                seconds.map { $0 * 1000 })
        else { return ETIMEDOUT }
        guard events[0] != 0 else { return ETIMEDOUT }
        var code: CInt = 0
        var size = socklen_t(MemoryLayout<CInt>.size)
        guard unsafe getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &size) == 0 else {
            return errno
        }
        return code
    }

    /// Waits for events, and returns them for each descriptor; nil after the timeout.
    static func wait(_ descriptors: [pollfd], _ milliseconds: Int?) -> [Int16]? {
        var descriptors = descriptors
        while true {
            let limit = milliseconds.map { CInt(clamping: $0) } ?? -1
            let count = unsafe poll(&descriptors, nfds_t(descriptors.count), limit)
            if count > 0 { return descriptors.map(\.revents) }
            if count == 0 || errno != EINTR { return nil }
        }
    }

    private static var stream: CInt {
        #if canImport(Glibc)
            CInt(SOCK_STREAM.rawValue)
        #else
            SOCK_STREAM
        #endif
    }
}
