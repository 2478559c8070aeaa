import NIOCore

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

extension Channel {
    /// How long ago the last bytes came from the other side, in milliseconds; nil if the system does not
    /// tell.
    ///
    /// The system knows this also of bytes that were not read yet.
    var silentMilliseconds: Int64? {
        #if os(Linux)
            let found = try? pipeline.syncOperations.withUnsafeTransportIfAvailable(
                of: NIOBSDSocket.Handle.self
            ) { descriptor -> Int64? in
                var info = tcp_info()
                var size = socklen_t(MemoryLayout<tcp_info>.size)
                let result = unsafe getsockopt(
                    descriptor, CInt(IPPROTO_TCP), TCP_INFO, &info, &size)
                return result == 0 ? Int64(info.tcpi_last_data_recv) : nil
            }
            return found ?? nil
        #else
            return nil
        #endif
    }
}
