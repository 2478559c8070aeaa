import NIOCore
import SwiftASN1
import Testing
import X509

@testable import Certificates

struct HostCheckTests {
    private static let address: [UInt8] = [10, 0, 0, 7]

    /// Whether a server at 10.0.0.7 is refused with this certificate.
    ///
    /// `names` are the addresses that the resolver returns.
    private func isRefused(
        _ hosts: [GeneralName], name: String = "host-7.local", knowing known: [String] = [],
        leading names: [String: [UInt8]]? = [:]
    ) async throws -> Bool {
        let lookup = names.map { names in
            HostLookup(addresses: { names[$0].map { [$0] } ?? [] }, name: { _ in "host-7.local" })
        }
        let check = HostCheck(
            address: try SocketAddress(ipAddress: "10.0.0.7", port: 5), hosts: known,
            lookup: lookup, key: "key")
        return await check.refusal(of: [try TestCertificate(name, hosts: hosts).shown]) != nil
    }

    @Test func `a certificate with the address or a known name is accepted`() async throws {
        let address = ASN1OctetString(contentBytes: HostCheckTests.address[...])
        #expect(try await !isRefused([.ipAddress(address)], leading: nil))
        #expect(try await !isRefused([.dnsName("zk2")], knowing: ["zk1", "zk2"], leading: nil))
        #expect(try await !isRefused([], name: "zk2", knowing: ["zk2"], leading: nil))
        #expect(try await isRefused([.dnsName("zk3")], knowing: ["zk1", "zk2"], leading: nil))
    }

    @Test func `a certificate is accepted if one of its names resolves to the address`()
        async throws
    {
        let names = ["zk4": HostCheckTests.address, "zk5": [10, 0, 0, 8]]
        #expect(try await !isRefused([.dnsName("zk4")], leading: names))
        #expect(try await isRefused([.dnsName("zk5")], leading: names))
        #expect(try await isRefused([.dnsName("zk6")], leading: names))
    }

    @Test func `the name of the address counts only if it resolves to the address`() async throws {
        let wildcard = [GeneralName.dnsName("*.local")]
        #expect(
            try await !isRefused(wildcard, leading: ["host-7.local": HostCheckTests.address]))
        #expect(try await isRefused(wildcard, leading: ["host-7.local": [10, 0, 0, 8]]))
        #expect(try await isRefused(wildcard, leading: [:]))
    }
}
