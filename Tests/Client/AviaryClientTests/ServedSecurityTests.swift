import AviaryRecords
import Testing

@testable import AviaryClient

/// TLS and logins with a real server.
@Suite(.enabled(if: TestServer.secure != nil)) struct ServedSecurityTests {
    private let address = TestServer.secure ?? ""

    private func options(
        _ change: (inout ZooKeeperClient.Options) -> Void = { _ in }
    ) -> ZooKeeperClient.Options {
        var options = ZooKeeperClient.Options()
        options.tls = .init(
            trusting: .file(TestServer.authority), certificate: .file(TestServer.certificate))
        change(&options)
        return options
    }

    /// Returns why a client cannot connect.
    private func failure(_ address: String, _ options: ZooKeeperClient.Options) async -> String {
        do throws(ZooKeeperError) {
            let client = try ZooKeeperClient(address, options: options)
            var text = "connected"
            do throws(ZooKeeperError) {
                try await client.waitUntilConnected(patience: .seconds(20))
            } catch {
                text = "\(error)"
            }
            await client.close()
            return text
        } catch {
            return "\(error)"
        }
    }

    @Test func `a client with a certificate uses TLS and is known by it`() async throws {
        try await ZooKeeperClient.withSession(at: address, options: options()) { client in
            let schemes = try await client.whoAmI().map(\.scheme)
            #expect(schemes.contains("x509"))
        }
    }

    @Test func `a client can trust the certificate of the server itself`() async throws {
        let own = options { $0.tls?.trusted = .file(TestServer.itself) }
        #expect(await failure(address, own) == "connected")
        // The certificate names the host localhost and the address 127.0.0.1.
        let port = address.split(separator: ":").last ?? ""
        #expect(
            await failure("127.0.0.2:\(port)", own)
                == "ConnectionLoss (the server's certificate is for another host)")
        #expect(
            await failure(address, options { $0.tls?.trusted = .file(TestServer.stranger) })
                .contains("it is not among the trusted ones"))
    }

    @Test func `a client says why a TLS connection fails`() async throws {
        #expect(
            await failure(address, options { $0.tls?.trusted = nil })
                == "ConnectionLoss (the server's certificate is not trusted)")
        let unencrypted = await failure(TestServer.plain ?? "", options())
        #expect(unencrypted.hasPrefix("ConnectionLoss (the server "))
        #expect(
            await failure(address, options { $0.tls?.trusted = .file("/missing.pem") })
                == "/missing.pem cannot be read: No such file or directory")
        #expect(
            await failure(address, options { $0.tls?.trusted = .text("nothing") })
                == "the PEM text holds no certificate in the PEM format")
    }

    @Test(.enabled(if: TestServer.password != nil))
    func `a client logs in with its password`() async throws {
        let password = TestServer.password ?? ""
        let bob = options { $0.login = .init(user: "bob", password: password) }
        try await ZooKeeperClient.withSession(at: address, options: bob) { client in
            let known = try await client.whoAmI()
            #expect(known.contains(Identity(scheme: "sasl", id: "bob")))
        }
        let eve = options { $0.login = .init(user: "bob", password: "wrong") }
        #expect(await failure(address, eve) == "AuthFailed")
    }
}
