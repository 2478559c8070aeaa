import NIOCore
import NIOPosix
import SystemCalls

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
            (try? await NIOThreadPool.singleton.runIfActive {
                NetworkAddress.resolve(host, 0).map(\.host)
            }) ?? []
        },
        name: { address in
            (try? await NIOThreadPool.singleton.runIfActive { address.networkAddress.lookUpName() })
                ?? nil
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
}
