import NIOCore
import NIOPosix

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Asks the resolver whether a certificate is for the machine at an address.
struct HostLookup: Sendable {
    /// The most names of one certificate to look up.
    private static let countMax = 8

    /// Returns the addresses of a name, as bytes.
    var addresses: @Sendable (String) async -> [[UInt8]]
    /// Returns the name of an address.
    var name: @Sendable (SocketAddress) async -> String?

    /// The resolver of this machine.
    ///
    /// Its calls block, so they run on separate threads.
    static let system = HostLookup(
        addresses: { host in
            (try? await NIOThreadPool.singleton.runIfActive { resolve(host) }) ?? []
        },
        name: { address in
            (try? await NIOThreadPool.singleton.runIfActive { reverse(address) }) ?? nil
        })

    /// Whether one of the names leads to the address.
    ///
    /// The names in the certificate are resolved first: in container networks an address often has
    /// another name than the one in use. The name of the address counts only if it resolves to that
    /// address.
    func finds(_ names: CertificateNames, at address: SocketAddress) async -> Bool {
        let bytes = address.rawBytes
        for host in names.hosts.prefix(HostLookup.countMax) where !host.contains("*") {
            if await addresses(host).contains(bytes) { return true }
        }
        guard let host = await name(address), names.include(host) else { return false }
        return await addresses(host).contains(bytes)
    }

    private static func resolve(_ host: String) -> [[UInt8]] {
        var list: UnsafeMutablePointer<addrinfo>? = nil
        guard unsafe getaddrinfo(host, nil, nil, &list) == 0 else { return [] }
        defer { unsafe freeaddrinfo(list) }
        var result: [[UInt8]] = []
        var next = unsafe list
        while let info = unsafe next?.pointee {
            unsafe next = info.ai_next
            guard let address = unsafe info.ai_addr else { continue }
            let bytes = unsafe Array(
                UnsafeRawBufferPointer(start: address, count: Int(info.ai_addrlen)))
            // The address begins after 4 (IPv4) or 8 (IPv6) bytes of the structure.
            let place = unsafe info.ai_family == AF_INET ? 4..<8 : 8..<24
            if bytes.count >= place.upperBound { result.append(Array(bytes[place])) }
        }
        return result
    }

    private static func reverse(_ address: SocketAddress) -> String? {
        var name = [CChar](repeating: 0, count: Int(NI_MAXHOST))
        let code = unsafe address.withSockAddr { pointer, size in
            unsafe getnameinfo(
                pointer, socklen_t(size), &name, socklen_t(name.count), nil, 0, NI_NAMEREQD)
        }
        guard code == 0 else { return nil }
        return String(
            decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}
