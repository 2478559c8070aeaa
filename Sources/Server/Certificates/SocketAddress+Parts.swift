package import NIOCore
package import SystemCalls

extension SocketAddress {
    /// The address for system calls that NIO does not make.
    package var networkAddress: NetworkAddress {
        unsafe withSockAddr { start, size in
            NetworkAddress(
                systemFormat: unsafe Array(UnsafeRawBufferPointer(start: start, count: size)))
        }
    }

    /// The 4 or 16 bytes of the address.
    ///
    /// An IPv4 address inside an IPv6 address counts as IPv4.
    package var rawBytes: [UInt8] {
        // In the structures of BSD sockets, the address begins after 4 (IPv4) or 8 (IPv6) bytes.
        switch self {
        case .v4(let address):
            let all = unsafe withUnsafeBytes(of: address.address) { unsafe Array($0) }
            return Array(all[4..<8])
        case .v6(let address):
            let all = unsafe withUnsafeBytes(of: address.address) { unsafe Array($0) }
            let bytes = Array(all[8..<24])
            let isMapped = bytes[..<10].allSatisfy { $0 == 0 } && bytes[10...11] == [255, 255]
            return isMapped ? Array(bytes[12...]) : bytes
        case .unixDomainSocket: return [127, 0, 0, 1]
        }
    }

    /// The address without the port.
    ///
    /// An IPv4 address keeps its form, even if it came over IPv6.
    package var host: String? {
        (try? SocketAddress(packedIPAddress: ByteBuffer(bytes: rawBytes), port: 0))?.ipAddress
    }

    /// The text `address:port`, without a host name.
    package var text: String { "\(host ?? "?"):\(port ?? 0)" }
}
