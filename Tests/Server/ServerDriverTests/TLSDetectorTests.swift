import NIOCore
import NIOEmbedded
import NIOSSL
import Testing

@testable import ServerDriver

/// On a port for both plain connections and TLS, the first byte shows whether TLS begins.
struct TLSDetectorTests {
    /// A key and its own certificate, until 2126.
    private static let identity = """
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQg2q011N0xcUkBJhzz
        UpbgSpbwRl32kBWp9UhCcKpyNMqhRANCAAQSIQyZ0S2zBHlKH3dgsOmcc8scbARl
        z+wS3remJQgYFFZ1ugYqW3x3MIqPtQ2VyFXFNX2oRTlB6xkhcx/SgW5k
        -----END PRIVATE KEY-----
        -----BEGIN CERTIFICATE-----
        MIIBcTCCARegAwIBAgIULjmW22N0xKWccm7nDBl6zPun2HwwCgYIKoZIzj0EAwIw
        DTELMAkGA1UEAwwCemswIBcNMjYxMjIzMDUzNDI1WhgPMjEyNjExMjkwNTM0MjVa
        MA0xCzAJBgNVBAMMAnprMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEEiEMmdEt
        swR5Sh93YLDpnHPLHGwEZc/sEt63piUIGBRWdboGKlt8dzCKj7UNlchVxTV9qEU5
        QesZIXMf0oFuZKNTMFEwHQYDVR0OBBYEFGQ2LpIBcmNzIZweyc9tVGbnLxjyMB8G
        A1UdIwQYMBaAFGQ2LpIBcmNzIZweyc9tVGbnLxjyMA8GA1UdEwEB/wQFMAMBAf8w
        CgYIKoZIzj0EAwIDSAAwRQIgGyPsEpLNi0zavkBVq1I7J9Wfw9gbo/LBPpe7vVMj
        hj8CIQD45IYI1i/8RSqomD2niedEWyHsY30CZnnsAJibPjolHw==
        -----END CERTIFICATE-----
        """

    /// Returns a connection, and the number of handshakes that have begun.
    private func connection() throws -> (channel: EmbeddedChannel, handshakes: () -> Int) {
        let pem = Array(TLSDetectorTests.identity.utf8)
        let context = try NIOSSLContext(
            configuration: .makeServerConfiguration(
                certificateChain: try NIOSSLCertificate.fromPEMBytes(pem).map { .certificate($0) },
                privateKey: .privateKey(try NIOSSLPrivateKey(bytes: pem, format: .pem))))
        var count = 0
        let channel = EmbeddedChannel()
        try channel.pipeline.syncOperations.addHandler(
            TLSDetector(5000) {
                count += 1
                return NIOSSLServerHandler(context: context)
            })
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        return (channel, { count })
    }

    @Test func `plain bytes are passed on unchanged`() throws {
        let (channel, handshakes) = try connection()
        try channel.writeInbound(ByteBuffer(string: "ruok"))
        #expect(try channel.readInbound(as: ByteBuffer.self) == ByteBuffer(string: "ruok"))
        try channel.writeInbound(ByteBuffer(bytes: [0x16]))
        #expect(try channel.readInbound(as: ByteBuffer.self) == ByteBuffer(bytes: [0x16]))
        #expect(handshakes() == 0)
    }

    @Test func `a handshake is detected by its first byte`() throws {
        let (channel, handshakes) = try connection()
        try channel.writeInbound(ByteBuffer(bytes: [0x16]))
        #expect(handshakes() == 1)
        #expect(try channel.readInbound(as: ByteBuffer.self) == nil)
    }

    @Test func `a silent client is disconnected, but not one that has sent a byte`() throws {
        let (silent, _) = try connection()
        silent.embeddedEventLoop.advanceTime(by: .seconds(4))
        #expect(silent.isActive)
        silent.embeddedEventLoop.advanceTime(by: .seconds(2))
        #expect(!silent.isActive)
        let (channel, _) = try connection()
        try channel.writeInbound(ByteBuffer(string: "r"))
        channel.embeddedEventLoop.advanceTime(by: .seconds(60))
        #expect(channel.isActive)
    }
}
