// System calls that differ between platforms, or whose names clash with members of our types.

#if canImport(Darwin)
    package import Darwin
#elseif canImport(Glibc)
    package import Glibc
#elseif canImport(Musl)
    package import Musl
#endif

/// System calls whose names clash with members of our types.
package enum Platform {
    package static func close(_ descriptor: CInt) -> CInt {
        #if canImport(Darwin)
            Darwin.close(descriptor)
        #elseif canImport(Glibc)
            Glibc.close(descriptor)
        #else
            Musl.close(descriptor)
        #endif
    }

    package static func open(_ path: String, _ flags: CInt, _ mode: mode_t) -> CInt {
        #if canImport(Darwin)
            unsafe Darwin.open(path, flags, mode)
        #elseif canImport(Glibc)
            unsafe Glibc.open(path, flags, mode)
        #else
            unsafe Musl.open(path, flags, mode)
        #endif
    }

    /// Returns the system's text for an error number.
    package static func text(of code: CInt) -> String {
        unsafe strerror(code).map { unsafe String(cString: $0) } ?? "error \(code)"
    }

    package static func read(_ descriptor: CInt, _ buffer: inout [UInt8]) -> Int {
        #if canImport(Darwin)
            unsafe Darwin.read(descriptor, &buffer, buffer.count)
        #elseif canImport(Glibc)
            unsafe Glibc.read(descriptor, &buffer, buffer.count)
        #else
            unsafe Musl.read(descriptor, &buffer, buffer.count)
        #endif
    }

    /// Writes all bytes; returns the number of the error, or 0.
    package static func writeAll(_ descriptor: CInt, _ bytes: [UInt8]) -> CInt {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = write(descriptor, rest)
            if count >= 0 {
                rest = rest.dropFirst(count)
            } else if errno != EINTR {
                return errno
            }
        }
        return 0
    }

    /// Writes some of the bytes; returns their number, or -1 with an error in `errno`.
    package static func write(_ descriptor: CInt, _ bytes: ArraySlice<UInt8>) -> Int {
        unsafe bytes.withUnsafeBytes { buffer in
            #if canImport(Darwin)
                return unsafe Darwin.write(descriptor, buffer.baseAddress, buffer.count)
            #elseif canImport(Glibc)
                return unsafe Glibc.write(descriptor, buffer.baseAddress, buffer.count)
            #else
                return unsafe Musl.write(descriptor, buffer.baseAddress, buffer.count)
            #endif
        }
    }

    @unsafe package static func bind(
        _ descriptor: CInt, _ address: UnsafePointer<sockaddr>, _ length: socklen_t
    ) -> CInt {
        #if canImport(Darwin)
            unsafe Darwin.bind(descriptor, address, length)
        #elseif canImport(Glibc)
            unsafe Glibc.bind(descriptor, address, length)
        #else
            unsafe Musl.bind(descriptor, address, length)
        #endif
    }

    /// Accepts a connection whose reads and writes block; returns -1 if none waits.
    package static func accept(_ listener: CInt) -> CInt {
        #if canImport(Darwin)
            let descriptor = Darwin.accept(listener, nil, nil)
        #elseif canImport(Glibc)
            let descriptor = Glibc.accept(listener, nil, nil)
        #else
            let descriptor = Musl.accept(listener, nil, nil)
        #endif
        guard descriptor >= 0 else { return -1 }
        _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
        _ = fcntl(descriptor, F_SETFL, 0)
        return descriptor
    }

    /// The type of sockets that carry streams.
    package static var streamSocket: CInt {
        #if canImport(Glibc)
            CInt(SOCK_STREAM.rawValue)
        #else
            SOCK_STREAM
        #endif
    }

    /// Returns a socket that connects to the address in the background; negative if it cannot even
    /// begin.
    package static func connectWithoutWaiting(_ address: [UInt8]) -> CInt {
        let isVersion6 = address.count == MemoryLayout<sockaddr_in6>.size
        let descriptor = socket(isVersion6 ? AF_INET6 : AF_INET, streamSocket, 0)
        guard descriptor >= 0 else { return -1 }
        _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
        _ = fcntl(descriptor, F_SETFL, O_NONBLOCK)
        // The bytes are a socket address from the resolver.
        let result = unsafe address.withUnsafeBytes { bytes -> CInt in
            guard let base = bytes.baseAddress else { return -1 }
            let pointer = unsafe base.assumingMemoryBound(to: sockaddr.self)
            return unsafe connect(descriptor, pointer, socklen_t(bytes.count))
        }
        if result == 0 || errno == EINPROGRESS { return descriptor }
        _ = close(descriptor)
        return -1
    }

    @unsafe package static func connect(
        _ descriptor: CInt, _ address: UnsafePointer<sockaddr>?, _ length: socklen_t
    ) -> CInt {
        #if canImport(Darwin)
            unsafe Darwin.connect(descriptor, address, length)
        #elseif canImport(Glibc)
            unsafe Glibc.connect(descriptor, address, length)
        #else
            unsafe Musl.connect(descriptor, address, length)
        #endif
    }

    /// Returns the result of a connection attempt: 0, or the number of the error.
    package static func failure(of descriptor: CInt) -> CInt {
        var code: CInt = 0
        var size = socklen_t(MemoryLayout<CInt>.size)
        guard unsafe getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &size) == 0 else {
            return errno
        }
        return code
    }

    /// Sends bytes; returns whether all of them could be sent at once.
    package static func send(_ bytes: [UInt8], to descriptor: CInt) -> Bool {
        sendSome(bytes[...], to: descriptor) == bytes.count
    }

    /// Sends as many bytes as possible; returns their number, or -1 with the reason in `errno`.
    ///
    /// No signal is raised if the other side has closed the connection.
    package static func sendSome(_ bytes: ArraySlice<UInt8>, to descriptor: CInt) -> Int {
        preventSignals(of: descriptor)
        return unsafe bytes.withUnsafeBytes { bytes in
            #if canImport(Darwin)
                return unsafe Darwin.send(descriptor, bytes.baseAddress, bytes.count, 0)
            #elseif canImport(Glibc)
                return unsafe Glibc.send(
                    descriptor, bytes.baseAddress, bytes.count, CInt(MSG_NOSIGNAL))
            #else
                return unsafe Musl.send(
                    descriptor, bytes.baseAddress, bytes.count, CInt(MSG_NOSIGNAL))
            #endif
        }
    }

    /// Prevents signals on platforms where this is an option of the socket, not of each call.
    ///
    /// It has no effect once the other side has closed the connection.
    private static func preventSignals(of descriptor: CInt) {
        #if canImport(Darwin)
            var yes: CInt = 1
            unsafe setsockopt(
                descriptor, SOL_SOCKET, SO_NOSIGPIPE, &yes, socklen_t(MemoryLayout<CInt>.size))
        #endif
    }

    /// Returns two sockets that are connected with each other; nil if the system has none left.
    package static func socketPair() -> [CInt]? {
        var pair: [CInt] = [-1, -1]
        guard unsafe socketpair(AF_UNIX, streamSocket, 0, &pair) == 0 else { return nil }
        for descriptor in pair { preventSignals(of: descriptor) }
        return pair
    }
}
