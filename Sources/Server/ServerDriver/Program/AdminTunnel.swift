import Certificates
import Configuration
import NIOCore
import NIOPosix
package import ServerProbes
import Storage
import SystemCalls

/// Connects the input and output of this process to the admin port of a server on the same machine.
///
/// If the port accepts only TLS, the passage uses the server's own keys. So a launcher on another machine
/// needs no copy of them.
package enum AdminTunnel {
    /// Runs until one side closes; returns the reason if it cannot connect.
    ///
    /// With an empty path, the bytes pass unchanged.
    package static func run(to place: ProbeAddress, configurationPath: String) -> String? {
        ServerProcess.prepare()
        do {
            let channel = try connect(
                to: place, tls: configurationPath.isEmpty ? nil : context(configurationPath))
            channel.closeFuture.whenComplete { _ in OwnProcess.endAtOnce(0) }
            while let bytes = try? Descriptor.read(Descriptor.standardInput), !bytes.isEmpty {
                try channel.writeAndFlush(ByteBuffer(bytes: bytes)).wait()
            }
            return nil
        } catch {
            return "\(place.text): \(error)"
        }
    }

    /// Returns the keys for a port that accepts only TLS; nil for another port.
    private static func context(_ path: String) throws -> TLSContext? {
        let configuration = try ServerFiles.read(
            path, in: POSIXFileSystem(), environment: ServerProcess.serverEnvironment()
        ).get().configuration
        guard configuration.admin.needsTLS else { return nil }
        var settings = configuration.quorumTLS
        // A certificate seldom names the loopback address. An authority of the ensemble must still have
        // signed it.
        settings.verifiesHost = false
        // An admin port needs no trust store.
        settings.peerCertificate = .none
        return try TLSContext(settings, prefix: "ssl.quorum.", in: POSIXFileSystem())
    }

    private static func connect(to place: ProbeAddress, tls: TLSContext?) throws -> any Channel {
        try ClientBootstrap(group: MultiThreadedEventLoopGroup(numberOfThreads: 1))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    if let tls {
                        try pipeline.addHandler(
                            tls.settings.trustStore.location == nil
                                ? tls.dialingTwin()
                                : tls.dialing(place.host, channel, CertificateRefusal()))
                    }
                    try pipeline.addHandler(Output())
                }
            }
            .connect(host: place.host, port: place.port).wait()
    }

    /// Prints what the server sends.
    private final class Output: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            try? Descriptor.write(
                Array(buffer: unwrapInboundIn(data)), to: Descriptor.standardOutput)
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) {
            context.close(promise: nil)
        }
    }
}
