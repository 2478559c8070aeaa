import AviaryRecords
package import NIOCore
package import NIOHTTP1
import PasswordSealing

/// Sends one HTTP request and collects its response.
///
/// Each request has a connection of its own, which closes after the response.
package struct HTTPFetch: Sendable {
    /// The answer to a request.
    package struct Response: Sendable {
        package var status = 0
        package var headers = HTTPHeaders()
        package var body = ByteBuffer()

        package var text: String { String(buffer: body) }
    }

    package var dial: Dial
    package var method = HTTPMethod.GET
    /// The path with the query, already encoded.
    package var path: String
    package var headers = HTTPHeaders()
    /// The header `Authorization` for an admin port, which gets it sealed if it has a key for that.
    package var authorization: String?
    package var body = ByteBuffer()
    /// The most bytes of the response, with its headers.
    ///
    /// A larger response is an error.
    package var sizeMax = 4 << 20
    /// Gets the body of a successful response as it arrives; then the response has none.
    package var receive: (@Sendable ([UInt8]) -> Void)?

    package init(_ dial: Dial, method: String = "GET", path: String, json: String? = nil) {
        (self.dial, self.method, self.path) = (dial, HTTPMethod(rawValue: method), path)
        guard let json else { return }
        (headers, body) = (["Content-Type": "application/json"], ByteBuffer(string: json))
    }

    /// Sends the request.
    ///
    /// Every failure is a `ProbeFailure`. A response with a status such as 404 is none.
    package func send(on loop: any EventLoop) -> EventLoopFuture<Response> {
        // The request line must stay one line of three words.
        guard !path.isEmpty, path.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            let text = "the path of the URL has characters that are not encoded"
            return loop.makeFailedFuture(ProbeFailure(.unreachable, text))
        }
        return dial.connect(on: loop) { channel, response in
            let pipeline = channel.pipeline.syncOperations
            try pipeline.addHandler(ResponseBound(sizeMax: sizeMax))
            try pipeline.addHTTPClientHandlers()
            guard let authorization else {
                return try pipeline.addHandler(ResponseCollector(head, body, response, receive))
            }
            var question = HTTPFetch(dial, path: PasswordKey.path).head
            question.headers.remove(name: "Connection")
            let collector = ResponseCollector(question, ByteBuffer(), response, receive)
            collector.next = { answer in
                var head = head
                head.headers.add(
                    name: "Authorization", value: try Self.sealed(authorization, after: answer))
                return (head, body)
            }
            try pipeline.addHandler(collector)
        }
    }

    /// Returns the header for a server with this answer to the question for its key.
    private static func sealed(_ header: String, after answer: Response) throws -> String {
        // Apache ZooKeeper and earlier releases do not know the path.
        if answer.status == 404 { return header }
        guard answer.status == 200, let key = Base64.decode(answer.text),
            let sealed = PasswordKey.seal(Array(header.utf8), for: key)
        else {
            throw ProbeFailure(
                .foreign, "its admin port gives no key for the password (status \(answer.status))")
        }
        return PasswordKey.scheme + " " + String(decoding: Base64.encode(sealed), as: UTF8.self)
    }

    private var head: HTTPRequestHead {
        var headers = headers
        if !headers.contains(name: "Host") {
            let name = dial.host.contains(":") ? "[\(dial.host)]" : dial.host
            let isUsual = dial.port == (dial.secure == nil ? 80 : 443)
            headers.add(name: "Host", value: isUsual ? name : "\(name):\(dial.port)")
        }
        if body.readableBytes > 0 || method == .POST || method == .PUT {
            headers.replaceOrAdd(name: "Content-Length", value: "\(body.readableBytes)")
        }
        headers.replaceOrAdd(name: "Connection", value: "close")
        return HTTPRequestHead(version: .http1_1, method: method, uri: path, headers: headers)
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
            context.fireErrorCaught(ProbeFailure.tooLarge)
        }
    }
}

/// Sends a request and collects its response.
private final class ResponseCollector: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    typealias Request = (head: HTTPRequestHead, body: ByteBuffer)

    /// Makes a second request from the first response; then only the second response counts.
    var next: ((HTTPFetch.Response) throws -> Request)?

    private let request: Request
    private let response: EventLoopPromise<HTTPFetch.Response>
    private let receive: (@Sendable ([UInt8]) -> Void)?
    private var collected = HTTPFetch.Response()

    init(
        _ head: HTTPRequestHead, _ body: ByteBuffer,
        _ response: EventLoopPromise<HTTPFetch.Response>,
        _ receive: (@Sendable ([UInt8]) -> Void)?
    ) {
        self.receive = receive
        self.request = (head, body)
        self.response = response
    }

    /// The connection is open when this handler is added.
    func handlerAdded(context: ChannelHandlerContext) { send(request, context) }

    private func send(_ request: Request, _ context: ChannelHandlerContext) {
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
        case .body(let part) where receive != nil && next == nil && collected.status == 200:
            receive?(Array(part.readableBytesView))
        case .body(var part): collected.body.writeBuffer(&part)
        case .end:
            guard let next = next.take() else { return response.succeed(collected) }
            do { send(try next(exchange(&collected, with: .init())), context) } catch {
                response.fail(error)
            }
        }
    }

    func channelInactive(context: ChannelHandlerContext) { response.fail(ProbeFailure.closed) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { response.fail(error) }
}
