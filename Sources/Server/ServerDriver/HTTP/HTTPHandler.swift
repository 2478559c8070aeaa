import AviaryRecords
import Configuration
import NIOCore
import NIOHTTP1
import NIOTLS
import PasswordSealing

/// One HTTP connection: collects each request, passes it to the responder and writes the response.
///
/// NIO's pipelining handler before this one passes on only one request at a time.
final class HTTPHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    /// How long the rest of a refused body is read and dropped.
    ///
    /// Many clients read the response only after they have sent everything, and a close would reset them.
    static let lingerTime = TimeAmount.seconds(10)

    private let responder: any HTTPResponder
    /// Whether there are so many connections that this one may only send health probes.
    private let isCrowded: Bool
    private var isSecure = false
    private var certificate: ClientCertificate?
    /// The key for a sealed header `Authorization`; nil until the client asks for it.
    private var passwordKey: PasswordKey?
    private var request: HTTPRequest?
    private var head: HTTPRequestHead?
    /// The limit for the body; nil while the responder is deciding it.
    private var bodyBound: HTTPBodyBound? = HTTPBodyBound(sizeMax: 0)
    /// Whether the whole request arrived before the limit was known.
    private var hasEnded = false
    /// Closes the connection, after a body was refused before its end.
    private var closing: Scheduled<Void>?
    /// Whether the client waits for the responder, and so is not idle.
    private var isAwaitingAnswer = false

    init(_ responder: any HTTPResponder, isCrowded: Bool) {
        self.responder = responder
        self.isCrowded = isCrowded
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard closing == nil else {
            if case .end = unwrapInboundIn(data) { context.close(promise: nil) }
            return
        }
        switch unwrapInboundIn(data) {
        case .head(let head):
            var request = HTTPRequest(opened(head))
            request.address = context.remoteAddress?.rawBytes ?? [127, 0, 0, 1]
            request.ownAddress = context.localAddress?.rawBytes
            request.isSecure = isSecure
            request.certificate = certificate
            self.head = head
            self.request = request
            // Requests from monitors have no body, so they need not wait for a limit.
            guard
                head.headers.contains(name: "Content-Length")
                    || head.headers.contains(name: "Transfer-Encoding")
            else { return bodyBound = HTTPBodyBound(sizeMax: 0) }
            waitForPermission(request, context)
        case .body(var part):
            request?.body.writeBuffer(&part)
            refuseIfTooLarge(context)
        case .end:
            if bodyBound == nil { hasEnded = true } else { finish(context) }
        }
    }

    /// Returns the head with the text of a sealed header `Authorization` in its place.
    private func opened(_ head: HTTPRequestHead) -> HTTPRequestHead {
        guard let passwordKey,
            let words = head.headers.first(name: "Authorization")?.split(separator: " "),
            words.count == 2, words[0] == PasswordKey.scheme,
            let text = Base64.decode(words[1]).flatMap(passwordKey.open)
        else { return head }
        var head = head
        head.headers.replaceOrAdd(
            name: "Authorization", value: String(decoding: text, as: UTF8.self))
        return head
    }

    /// Pauses reading until the limit for the body is known.
    ///
    /// The bytes that arrived together with the head are few.
    private func waitForPermission(_ request: HTTPRequest, _ context: ChannelHandlerContext) {
        bodyBound = nil
        hasEnded = false
        let bound = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        context.channel.setOption(.autoRead, value: false).flatMap { [responder] in
            responder.bodyBound(request)
        }.hop(to: context.eventLoop).whenComplete { result in
            let (this, context) = bound.value
            this.bodyBound = (try? result.get()) ?? HTTPBodyBound(sizeMax: 0)
            let hasEnded = this.hasEnded
            if !hasEnded { this.refuseIfTooLarge(context) }
            context.channel.setOption(.autoRead, value: true).whenFailure { _ in }
            if hasEnded { this.finish(context) }
        }
    }

    /// Answers at once if the announced or the received bytes exceed the limit.
    private func refuseIfTooLarge(_ context: ChannelHandlerContext) {
        guard let bodyBound, let head, let size = request?.body.readableBytes else { return }
        let announced = head.headers.first(name: "Content-Length").flatMap { UInt64($0) } ?? 0
        guard size > bodyBound.sizeMax || announced > bodyBound.sizeMax else { return }
        (self.request, self.head) = (nil, nil)
        let channel = context.channel
        closing = context.eventLoop.scheduleTask(in: HTTPHandler.lingerTime) {
            channel.close(promise: nil)
        }
        write(bodyBound.answer, head, context)
    }

    func channelInactive(context: ChannelHandlerContext) {
        closing?.cancel()
        context.fireChannelInactive()
    }

    private func finish(_ context: ChannelHandlerContext) {
        guard let request, let head else { return }
        self.request = nil
        self.head = nil
        let bound = bodyBound ?? HTTPBodyBound(sizeMax: 0)
        if let answer = request.body.readableBytes > bound.sizeMax ? bound.answer : bound.refusal {
            return write(answer, head, context)
        }
        if isCrowded, !HealthCheck.paths.contains(request.path) {
            var head = head
            head.headers.replaceOrAdd(name: "Connection", value: "close")
            return write(
                .plain(.serviceUnavailable, "too many connections; this one is for probes"), head,
                context)
        }
        if request.path == PasswordKey.path {
            let key = passwordKey ?? PasswordKey()
            passwordKey = key
            let text = Base64.encode(key.publicKey)
            return write(HTTPResponse(.ok, "text/plain", bytes: text), head, context)
        }
        let both = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        isAwaitingAnswer = true
        responder.respond(request).hop(to: context.eventLoop).whenComplete { result in
            let (this, context) = both.value
            this.isAwaitingAnswer = false
            switch result {
            case .success(let response): this.write(response, head, context)
            case .failure(let error):
                this.write(.plain(.internalServerError, "\(error)"), head, context)
            }
        }
    }

    private func write(
        _ response: HTTPResponse, _ request: HTTPRequestHead, _ context: ChannelHandlerContext
    ) {
        var headers = response.headers
        if response.rest == nil {
            headers.replaceOrAdd(name: "Content-Length", value: "\(response.bodySize)")
        }
        // NIO sends a body of unknown size in chunks. In HTTP/1.0, it ends with the connection.
        let isLast = !request.isKeepAlive || response.rest != nil && request.version == .http1_0
        headers.add(
            name: "Date", value: CalendarDate.http(milliseconds: Clock.now().wallMilliseconds))
        if isLast || closing != nil { headers.replaceOrAdd(name: "Connection", value: "close") }
        let head = HTTPResponseHead(
            version: request.version, status: response.status, headers: headers)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        if request.method != .HEAD {
            for part in response.body {
                context.write(wrapOutboundOut(.body(.byteBuffer(part))), promise: nil)
            }
        }
        write(
            rest: request.method == .HEAD ? nil : response.rest,
            thenClose: isLast && closing == nil, context)
    }

    /// Ends a response, and asks for each slice only when the one before has left.
    private func write(
        rest: (@Sendable () -> EventLoopFuture<HTTPResponse.BodySlice>)?, thenClose: Bool,
        _ context: ChannelHandlerContext
    ) {
        let channel = context.channel
        guard let rest else {
            return context.writeAndFlush(wrapOutboundOut(.end(nil))).whenComplete { _ in
                if thenClose { channel.close(promise: nil) }
            }
        }
        let both = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        rest().hop(to: context.eventLoop).flatMap { slice in
            let (this, context) = both.value
            let part = this.wrapOutboundOut(.body(.byteBuffer(ByteBuffer(bytes: slice.bytes))))
            return context.writeAndFlush(part).map { slice.isLast }
        }.whenComplete { result in
            let (this, context) = both.value
            guard let isLast = try? result.get() else { return channel.close(promise: nil) }
            this.write(rest: isLast ? nil : rest, thenClose: thenClose, context)
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        // Closes the connection of a client that was idle for too long.
        if event is IdleStateHandler.IdleStateEvent, !isAwaitingAnswer {
            return context.close(promise: nil)
        }
        if case .handshakeCompleted = event as? TLSUserEvent {
            isSecure = true
            certificate = context.channel.pipeline.clientCertificate
        }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
