package import Certificates
package import NIOCore
import NIOPosix
package import NIOSSL
import SystemCalls

/// Sends a four letter word to the client port of a server, and collects the answer, on an event loop.
package struct WordFetch: Sendable {
    /// The reasons for a missing answer, apart from errors of the connection.
    enum Failure: Error { case late, closed, tooLarge }

    let word: String
    let host: String
    let port: Int
    /// The addresses of the host; nil if `send` must look them up.
    private var addresses: [SocketAddress]?
    /// The limit for everything from the name lookup to the end of the answer.
    package var timeout = TimeAmount.seconds(1)
    /// Makes the TLS handler of the connection; nil without TLS.
    package var secure: (@Sendable (any Channel) throws -> NIOSSLClientHandler)?

    package init(word: String, host: String, port: Int) {
        (self.word, self.host, self.port) = (word, host, port)
    }

    /// Creates a question with TLS, and waits for the name lookup, which then does not count as delay.
    init(_ word: String, _ place: ProbeAddress, _ context: NIOSSLContext) {
        self.init(word: word, host: KnownAddresses[place.host] ?? place.host, port: place.port)
        addresses = ResolvedHost(lookingUp: host).addresses
        // TLS cannot request an address as a server name.
        let name = (try? SocketAddress(ipAddress: place.host, port: 0)) == nil ? place.host : nil
        secure = { _ in try NIOSSLClientHandler(context: context, serverHostname: name) }
    }

    /// Sends the word; an answer that is late, empty or too large is a failure.
    package func send(on loop: any EventLoop) -> EventLoopFuture<String> {
        let answer = loop.makePromise(of: String.self)
        // The first result counts, and all later ones have no effect.
        let alarm = loop.scheduleTask(in: timeout) { answer.fail(Failure.late) }
        answer.futureResult.whenComplete { _ in alarm.cancel() }
        var bootstrap = ClientBootstrap(group: loop)
        if let addresses { bootstrap = bootstrap.dialing(addresses, on: loop) }
        bootstrap
            .connectTimeout(timeout)
            .connect(host: host, port: port)
            .hop(to: loop)
            .whenComplete { result in
                switch result {
                case .success(let channel):
                    // The limit may have been reached in the meantime.
                    answer.futureResult.whenComplete { _ in channel.close(promise: nil) }
                    do {
                        let pipeline = channel.pipeline.syncOperations
                        if let secure { try pipeline.addHandler(secure(channel)) }
                        try pipeline.addHandler(WordCollector(word, answer))
                    } catch { answer.fail(error) }
                case .failure(let error): answer.fail(error)
                }
            }
        return answer.futureResult
    }

    /// Returns the certificate that each server shows, whether it is valid or not.
    package static func certificates(
        at places: [ProbeAddress], as client: TLSConfiguration
    ) throws -> [CertificateFacts?] {
        let context = try NIOSSLContext(configuration: client)
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        return places.map { place -> EventLoopFuture<CertificateFacts?> in
            let shown = loop.makePromise(of: CertificateFacts?.self)
            var fetch = WordFetch("ruok", place, context)
            fetch.timeout = .seconds(3)
            fetch.secure = { _ in
                try NIOSSLClientHandler(context: context, serverHostname: nil) { chain, verdict in
                    shown.succeed(chain.first.map { CertificateFacts($0) })
                    verdict.succeed(NIOSSLVerificationResult.certificateVerified)
                }
            }
            // A handshake that breaks off would be a warning in the server's log.
            return fetch.send(on: loop).recover { _ in "" }.flatMap { _ in
                shown.succeed(nil)
                return shown.futureResult
            }
        }.map { try? $0.wait() }
    }
}

/// Sends a word, and collects everything until the server closes the connection.
private final class WordCollector: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let word: String
    private let answer: EventLoopPromise<String>
    private var received = ByteBuffer()

    init(_ word: String, _ answer: EventLoopPromise<String>) {
        self.word = word
        self.answer = answer
    }

    /// The connection is open when this handler is added.
    func handlerAdded(context: ChannelHandlerContext) {
        guard context.channel.isActive else { return answer.fail(WordFetch.Failure.closed) }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: word)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var part = unwrapInboundIn(data)
        received.writeBuffer(&part)
        if received.readableBytes > FourLetterClient.answerSizeMax {
            answer.fail(WordFetch.Failure.tooLarge)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        guard received.readableBytes > 0 else { return answer.fail(WordFetch.Failure.closed) }
        answer.succeed(String(buffer: received))
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // A server need not end its TLS before it closes the connection.
        if error as? NIOSSLError != .uncleanShutdown { answer.fail(error) }
    }
}
