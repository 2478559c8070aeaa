import AviaryClient

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#endif

/// The real server of the tests that need one, from environment variables.
///
/// `Tests/Interop/client/test_swift_client.py` sets them. Without the address, such tests are skipped.
enum TestServer {
    /// The address of the server.
    static let plain = value("AVIARY_TEST_SERVER")
    /// The address of its port for TLS.
    static let secure = value("AVIARY_TEST_SECURE_SERVER")
    /// The file with the certificate that the server's one comes from.
    static let authority = value("AVIARY_TEST_AUTHORITY") ?? ""
    /// The file with the certificate of the server itself.
    static let itself = value("AVIARY_TEST_SERVER_CERTIFICATE") ?? ""
    /// The file with a certificate that is neither the server's nor an authority's.
    static let stranger = value("AVIARY_TEST_STRANGER") ?? ""
    /// The file with a client's certificate and key.
    static let certificate = value("AVIARY_TEST_CERTIFICATE") ?? ""
    /// The password with which the user bob logs in.
    static let password = value("AVIARY_TEST_PASSWORD")

    private static func value(_ name: String) -> String? {
        guard let value = unsafe getenv(name) else { return nil }
        return unsafe String(cString: value)
    }

    /// Creates an empty znode for a test, and returns its path.
    static func emptyRoot(_ path: Path) async throws -> Path {
        try await ZooKeeperClient.withSession(at: plain ?? "") { client in
            if try await client.exists(path) != nil { try await remove(path, client) }
            try await client.create(path)
        }
        return path
    }

    private static func remove(_ path: Path, _ client: ZooKeeperClient) async throws {
        for name in try await client.getChildren(path).names {
            try await remove("\(path)/\(name)", client)
        }
        try await client.delete(path)
    }
}
