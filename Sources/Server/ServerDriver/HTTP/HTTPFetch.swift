import Certificates
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL

/// Sends one HTTP request and collects its response.
///
/// Each request has a connection of its own, which closes after the response.
struct HTTPFetch: Sendable {
    /// The answer to a request.
    struct Response: Sendable {
        var status = 0
        var headers = HTTPHeaders()
        var body = ByteBuffer()
    }

    /// The certificates for TLS with the authorities of this machine, read at the first use.
    private static let system = Result<NIOSSLContext, any Error> {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.acceptKeysOfJava()
        return try NIOSSLContext(configuration: configuration)
    }

    var method = HTTPMethod.GET
    /// Whether the connection uses TLS.
    var isSecure = false
    /// The certificates for TLS; nil for the authorities of this machine.
    var tls: TLSContext?
    /// A name or an address; an IPv6 address without brackets.
    var host: String
    var port: Int
    /// The path with the query, already encoded.
    var path: String
    var headers = HTTPHeaders()
    var body = ByteBuffer()
    /// The limit for everything from the name lookup to the end of the response.
    var timeout = TimeAmount.seconds(2)
    /// The most bytes of the response, with its headers.
    ///
    /// A larger response is an error.
    var sizeMax = 4 << 20
    /// The CAs in place of those of this machine, without `tls`.
    var trusted: NIOSSLContext?
    /// Gets the body of a successful response as it arrives; then the response has none.
    var receive: (@Sendable ([UInt8]) -> Void)?

    /// Sends the request.
    ///
    /// Every failure is an `HTTPFetchError`. A response with a status such as 404 is none.
    func send(on loop: any EventLoop) -> EventLoopFuture<HTTPFetch.Response> {
        let response = loop.makePromise(of: HTTPFetch.Response.self)
        // The request line must stay one line of three words.
        guard !path.isEmpty, path.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            response.fail(HTTPFetchError("the path of the URL has characters that are not encoded"))
            return response.futureResult
        }
        // The first result counts, and all later ones have no effect.
        let alarm = loop.scheduleTask(in: timeout) { response.fail(HTTPFetchError.late) }
        alarm.futureResult.whenFailure { _ in response.fail(HTTPFetchError.late) }
        response.futureResult.whenComplete { _ in alarm.cancel() }
        let refusal = CertificateRefusal()
        ClientBootstrap(group: loop)
            .connectTimeout(timeout)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .connect(host: host, port: port)
            .hop(to: loop)
            .whenComplete { result in
                switch result {
                case .success(let channel):
                    // The limit may have been reached in the meantime.
                    response.futureResult.whenComplete { _ in channel.close(promise: nil) }
                    do {
                        try prepare(channel, response, refusal)
                    } catch {
                        response.fail(HTTPFetchError(error, refusal))
                    }
                case .failure(let error): response.fail(HTTPFetchError(error, refusal))
                }
            }
        return response.futureResult
    }

    /// Adds the handlers to a new connection; the last one sends the request.
    private func prepare(
        _ channel: any Channel, _ response: EventLoopPromise<HTTPFetch.Response>,
        _ refusal: CertificateRefusal
    ) throws {
        let pipeline = channel.pipeline.syncOperations
        if isSecure { try pipeline.addHandler(secure(channel, refusal)) }
        try pipeline.addHandler(ResponseBound(sizeMax: sizeMax))
        try pipeline.addHTTPClientHandlers()
        try pipeline.addHandler(ResponseCollector(head, body, response, refusal, receive))
    }

    private func secure(
        _ channel: any Channel, _ refusal: CertificateRefusal
    ) throws -> NIOSSLClientHandler {
        if let tls { return try tls.dialing(host, channel, refusal) }
        // An address is compared with the addresses in the certificate. TLS cannot request it as a
        // server name.
        return try NIOSSLClientHandler(
            context: trusted ?? HTTPFetch.system.get(), serverHostname: isAddress ? nil : host)
    }

    private var isAddress: Bool { (try? SocketAddress(ipAddress: host, port: 0)) != nil }

    private var head: HTTPRequestHead {
        var headers = headers
        if !headers.contains(name: "Host") {
            let name = host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]" : host
            headers.add(
                name: "Host", value: port == (isSecure ? 443 : 80) ? name : "\(name):\(port)")
        }
        if body.readableBytes > 0 || method == .POST || method == .PUT {
            headers.replaceOrAdd(name: "Content-Length", value: "\(body.readableBytes)")
        }
        headers.replaceOrAdd(name: "Connection", value: "close")
        return HTTPRequestHead(version: .http1_1, method: method, uri: path, headers: headers)
    }
}

/// The reason why an HTTP request got no response, in words.
struct HTTPFetchError: Error, Equatable, CustomStringConvertible {
    /// The whole response did not arrive in time.
    static let late = HTTPFetchError("it does not answer in time")
    static let tooLarge = HTTPFetchError("its answer is too large")
    static let closed = HTTPFetchError("it closed the connection without a whole answer")

    let description: String

    init(_ description: String) { self.description = description }

    /// Explains an error of a connection.
    fileprivate init(_ error: any Error, _ refusal: CertificateRefusal) {
        switch error {
        case let error as HTTPFetchError: self = error
        case let error as NIOConnectionError:
            guard let last = error.connectionErrors.last else {
                self.init("the host \(error.host) is unknown")
                return
            }
            self.init(last.error, refusal)
        case ChannelError.connectTimeout: self = .late
        case HTTPParserError.invalidEOFState: self = .closed
        case HTTPParserError.headerOverflow: self = .tooLarge
        case is HTTPParserError, is NIOHTTPDecoderError: self.init("its answer is not HTTP")
        default:
            self.init(refusal.reason ?? HandshakeError.reason(of: error) ?? error.inWords)
        }
    }
}

/// Ends a connection that sends more bytes than a response may have.
///
/// It comes before the parser, so that endless headers count too.
private final class ResponseBound: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private var sizeLeft: Int

    init(sizeMax: Int) { self.sizeLeft = sizeMax }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard sizeLeft >= 0 else { return }
        sizeLeft -= unwrapInboundIn(data).readableBytes
        if sizeLeft >= 0 {
            context.fireChannelRead(data)
        } else {
            context.fireErrorCaught(HTTPFetchError.tooLarge)
        }
    }
}

/// Sends a request and collects its response.
private final class ResponseCollector: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    private let request: (head: HTTPRequestHead, body: ByteBuffer)
    private let response: EventLoopPromise<HTTPFetch.Response>
    private let refusal: CertificateRefusal
    private let receive: (@Sendable ([UInt8]) -> Void)?
    private var collected = HTTPFetch.Response()

    init(
        _ head: HTTPRequestHead, _ body: ByteBuffer,
        _ response: EventLoopPromise<HTTPFetch.Response>,
        _ refusal: CertificateRefusal, _ receive: (@Sendable ([UInt8]) -> Void)?
    ) {
        self.receive = receive
        self.request = (head, body)
        self.response = response
        self.refusal = refusal
    }

    /// The connection is open when this handler is added.
    func handlerAdded(context: ChannelHandlerContext) {
        guard context.channel.isActive else { return response.fail(HTTPFetchError.closed) }
        context.write(wrapOutboundOut(.head(request.head)), promise: nil)
        if request.body.readableBytes > 0 {
            context.write(wrapOutboundOut(.body(.byteBuffer(request.body))), promise: nil)
        }
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            collected.status = Int(head.status.code)
            collected.headers = head.headers
        case .body(let part) where receive != nil && collected.status == 200:
            receive?(Array(part.readableBytesView))
        case .body(var part): collected.body.writeBuffer(&part)
        case .end: response.succeed(collected)
        }
    }

    func channelInactive(context: ChannelHandlerContext) { response.fail(HTTPFetchError.closed) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        response.fail(HTTPFetchError(error, refusal))
    }
}
