import Foundation
import NIOSSL
import Testing

@testable import Certificates

struct CertificateTrustTests {
    /// Returns why the shown certificate is refused if the trust store contains the others; nil if
    /// it is trusted.
    private func refusal(
        _ shown: TestCertificate..., trusting trusted: [TestCertificate],
        as purpose: CertificateTrust.Purpose = .client
    ) async throws -> String? {
        let trust = CertificateTrust(try trusted.map { try $0.shown })
        return await trust.refusal(
            of: try shown.map { try $0.shown }, as: purpose,
            now: Int64(Date().timeIntervalSince1970))
    }

    @Test
    func `a certificate is trusted if an authority has signed it, directly or through another`()
        async throws
    {
        let root = try TestCertificate("root", isAuthority: true)
        let middle = try TestCertificate("middle", by: root, isAuthority: true)
        let own = try TestCertificate("zk", by: root)
        #expect(try await refusal(own, trusting: [root]) == nil)
        #expect(try await refusal(own, root, trusting: [root]) == nil)
        let far = try TestCertificate("zk", by: middle)
        #expect(try await refusal(far, middle, trusting: [root]) == nil)
        #expect(try await refusal(far, trusting: [middle]) == nil)
    }

    @Test func `a CA may say in full that an extension is not critical`() async throws {
        let root = try TestCertificate("root", isAuthority: true)
        let bytes = try root.shown.toDERBytes()
        let changed = bytes.replacing([29, 19, 1, 1, 255], with: [29, 19, 1, 1, 0])
        try #require(changed != bytes)
        let trust = CertificateTrust([try NIOSSLCertificate(bytes: changed, format: .der)])
        let own = try TestCertificate("zk", by: root).shown
        let now = Int64(Date().timeIntervalSince1970)
        #expect(await trust.refusal(of: [own], as: .client, now: now) == nil)
    }

    @Test func `a certificate may have the same name as its issuer`() async throws {
        let authority = try TestCertificate("localhost", isAuthority: true)
        let own = try TestCertificate("localhost", by: authority)
        #expect(try await refusal(own, trusting: [authority]) == nil)
        #expect(try await refusal(own, authority, trusting: [authority]) == nil)
    }

    @Test func `each of several trusted certificates with the same name counts`() async throws {
        let own = try (0..<3).map { _ in try TestCertificate("zk") }
        for each in own { #expect(try await refusal(each, trusting: own) == nil) }
        let authorities = try (0..<3).map { _ in try TestCertificate("ca", isAuthority: true) }
        for each in authorities {
            let issued = try TestCertificate("client", by: each)
            #expect(try await refusal(issued, trusting: authorities) == nil)
        }
    }

    @Test func `a certificate in the trust store needs no authority`() async throws {
        let authority = try TestCertificate("ca", isAuthority: true)
        let own = try TestCertificate("client", by: authority)
        #expect(try await refusal(own, trusting: [own]) == nil)
        #expect(try await refusal(own, authority, trusting: [own]) == nil)
        // It does not make other certificates trusted: neither those of its authority nor those
        // signed with its own key.
        let sibling = try TestCertificate("sibling", by: authority)
        #expect(try await refusal(sibling, authority, trusting: [own]) != nil)
        let forged = try TestCertificate("forged", by: own)
        #expect(try await refusal(forged, own, trusting: [own]) != nil)
    }

    @Test func `a trusted certificate does not make others with the same key trusted`()
        async throws
    {
        let old = try TestCertificate("zk", days: -9 ..< -1)
        #expect(try await refusal(TestCertificate("zk", key: old.key), trusting: [old]) != nil)
        let own = try TestCertificate("zk", hosts: [.dnsName("zk2")])
        let other = try TestCertificate("zk", key: own.key, hosts: [.dnsName("zk1")])
        #expect(try await refusal(own, trusting: [own]) == nil)
        #expect(try await refusal(other, trusting: [own]) != nil)
    }

    @Test func `an expired or future certificate is refused, even in the trust store`() async throws
    {
        let authority = try TestCertificate("ca", isAuthority: true)
        let past = try TestCertificate("past", by: authority, days: -9 ..< -1)
        let words = try #require(try await refusal(past, trusting: [authority]))
        #expect(words.hasPrefix("its certificate CN=past expired on 20"))
        #expect(try await refusal(past, trusting: [past, authority]) == words)
        let future = try TestCertificate("future", by: authority, days: 1..<9)
        #expect(
            try await refusal(future, trusting: [authority])?.contains("valid only from") == true)
        let old = try TestCertificate("old", isAuthority: true, days: -9 ..< -1)
        let left = try TestCertificate("left", by: old)
        let reason = try await refusal(left, trusting: [old])
        #expect(reason?.contains("its issuer CN=old expired on") == true)
    }

    @Test func `a certificate signed by another key with the name of an authority is refused`()
        async throws
    {
        let authority = try TestCertificate("ca", isAuthority: true)
        let impostor = try TestCertificate("ca", isAuthority: true)
        let forged = try TestCertificate("client", by: impostor)
        for shown in [[forged], [forged, impostor]] {
            let trust = CertificateTrust([try authority.shown])
            let reason = await trust.refusal(
                of: try shown.map { try $0.shown }, as: .client,
                now: Int64(Date().timeIntervalSince1970))
            #expect(
                reason?.contains("the key of CN=ca in the trust store has not signed it") == true)
        }
        let unknown = try TestCertificate("client", by: TestCertificate("other", isAuthority: true))
        #expect(
            try await refusal(unknown, trusting: [authority])
                == "its certificate CN=client is not trusted: the trust store has neither it nor "
                + "its issuer CN=other")
    }

    @Test func `a certificate of version 1 cannot issue others, unless it is a root`() async throws
    {
        let root = try TestCertificate("ca", version: .v1)
        let own = try TestCertificate("client", by: root, version: .v1)
        #expect(try await refusal(own, trusting: [root]) == nil)
        let forged = try TestCertificate("boss", by: own)
        #expect(try await refusal(forged, own, trusting: [root]) != nil)
        #expect(try await refusal(forged, trusting: [own]) != nil)
        // The same applies to one with the name of its authority.
        let same = try TestCertificate("ca", by: root, version: .v1)
        let second = try TestCertificate("boss", by: same)
        #expect(try await refusal(second, same, trusting: [root]) != nil)
        #expect(try await refusal(second, trusting: [same]) != nil)
    }

    @Test func `a certificate is accepted only for its extendedKeyUsage`() async throws {
        let authority = try TestCertificate("ca", isAuthority: true)
        let own = try TestCertificate("zk", by: authority, uses: [.serverAuth])
        #expect(try await refusal(own, trusting: [authority], as: .server) == nil)
        let reason = try await refusal(own, trusting: [authority], as: .client)
        #expect(reason?.contains("its extendedKeyUsage does not contain clientAuth") == true)
    }

    @Test func `a chain that is too long is refused without a check`() async throws {
        let key = try TestCertificate("loop", isAuthority: true)
        let chain = try (0..<12).map { number in
            try TestCertificate(
                "loop", by: key, key: key.key, isAuthority: true, hosts: [.dnsName("\(number)")])
        }
        let trust = CertificateTrust([try TestCertificate("ca", isAuthority: true).shown])
        let reason = await trust.refusal(
            of: try chain.map { try $0.shown }, as: .client,
            now: Int64(Date().timeIntervalSince1970))
        #expect(reason?.contains("a chain of 12 certificates; the limit is 6") == true)
    }
}
