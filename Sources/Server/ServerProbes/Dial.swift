package import Certificates
package import NIOCore
import NIOPosix
package import NIOSSL

/// A connection for one question and its answer, with a time limit.
package struct Dial: Sendable {
    /// The CAs of this machine, read at the first use.
    private static let system = Result<NIOSSLContext, any Error> {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.acceptKeysOfJava()
        return try NIOSSLContext(configuration: configuration)
    }

    /// A name or an address; an IPv6 address without brackets.
    let host: String
    let port: Int
    /// The limit for everything from the name lookup to the end of the answer.
    package var timeout: TimeAmount
    /// A Unix socket in place of host and port.
    package var socketPath: String?
    /// The addresses of the host; nil if the dial must look them up.
    var addresses: [SocketAddress]?
    /// Makes the TLS handler of the connection; nil without TLS.
    var secure: (@Sendable (any Channel, CertificateRefusal) throws -> NIOSSLClientHandler)?

    /// Creates a dial; with `tls`, it uses a server's certificates.
    package init(host: String, port: Int, milliseconds: Int = 1000, tls: TLSContext? = nil) {
        (self.host, self.port, timeout) = (host, port, .milliseconds(Int64(milliseconds)))
        if let tls { secure = { try tls.dialing(host, $0, $1) } }
    }

    /// Turns on TLS; without a context, with the CAs of this machine.
    ///
    /// The certificate must have the dialed address, or `name`, which is the host by default.
    package mutating func useTLS(_ context: NIOSSLContext? = nil, name: String? = nil) {
        let name = name ?? host
        // TLS cannot request an address as a server name.
        let isAddress = (try? SocketAddress(ipAddress: name, port: 0)) != nil
        secure = { _, _ in
            try NIOSSLClientHandler(
                context: context ?? Dial.system.get(), serverHostname: isAddress ? nil : name)
        }
    }

    /// Connects, and lets `ask` add the handlers that fulfil the promise.
    ///
    /// Every failure is a `ProbeFailure`.
    func connect<Answer: Sendable>(
        on loop: any EventLoop,
        _ ask: @escaping @Sendable (any Channel, EventLoopPromise<Answer>) throws -> Void
    ) -> EventLoopFuture<Answer> {
        let (answer, refusal) = (loop.makePromise(of: Answer.self), CertificateRefusal())
        // The first result counts, and all later ones have no effect.
        let alarm = loop.scheduleTask(in: timeout) {}
        alarm.futureResult.whenComplete { _ in answer.fail(ProbeFailure.late) }
        answer.futureResult.whenComplete { _ in alarm.cancel() }
        var bootstrap = ClientBootstrap(group: loop).connectTimeout(timeout)
            // Otherwise the channel could read an early answer before it has handlers.
            .channelOption(.autoRead, value: false)
        if let addresses { bootstrap = bootstrap.dialing(addresses, on: loop) }
        let connection =
            socketPath.map { bootstrap.connect(unixDomainSocketPath: $0) }
            ?? bootstrap.connect(host: host, port: port)
        connection.flatMapThrowing { channel in
            // The limit may have been reached in the meantime.
            answer.futureResult.whenComplete { _ in channel.close(promise: nil) }
            guard channel.isActive else { throw ProbeFailure.closed }
            if let secure {
                try channel.pipeline.syncOperations.addHandler(secure(channel, refusal))
            }
            try ask(channel, answer)
            channel.setOption(.autoRead, value: true).cascadeFailure(to: answer)
        }.cascadeFailure(to: answer)
        return answer.futureResult.flatMapErrorThrowing { error in
            throw refusal.reason.map { ProbeFailure(.refused, $0) } ?? ProbeFailure(error)
        }
    }
}
