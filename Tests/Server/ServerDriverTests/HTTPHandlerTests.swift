import NIOCore
import NIOEmbedded
import NIOHTTP1
import Testing

@testable import ServerDriver

/// A responder whose responses repeat the request.
private final class Echo: HTTPResponder {
    private let loop: any EventLoop
    private let sizeMax: Int

    init(_ loop: any EventLoop, sizeMax: Int) {
        self.loop = loop
        self.sizeMax = sizeMax
    }

    func bodyBound(_ request: HTTPRequest) -> EventLoopFuture<HTTPBodyBound> {
        loop.makeSucceededFuture(HTTPBodyBound(sizeMax: sizeMax))
    }

    func respond(_ request: HTTPRequest) -> EventLoopFuture<HTTPResponse> {
        struct Broken: Error {}
        guard request.path != "/broken" else { return loop.makeFailedFuture(Broken()) }
        let body = String(buffer: request.body)
        return loop.makeSucceededFuture(.plain(.ok, "\(request.method) \(request.path) \(body)"))
    }
}

/// A connection to the responder, without a socket.
private struct Connection {
    let channel: EmbeddedChannel

    init(isCrowded: Bool = false, sizeMax: Int = 10) throws {
        channel = EmbeddedChannel()
        let responder = Echo(channel.embeddedEventLoop, sizeMax: sizeMax)
        try channel.pipeline.syncOperations.addHandler(HTTPHandler(responder, isCrowded: isCrowded))
    }

    /// Sends a request.
    ///
    /// Returns the head and the body of the response.
    func ask(
        _ method: HTTPMethod, _ uri: String, _ headers: HTTPHeaders = [:], body: String? = nil
    ) throws -> (head: HTTPResponseHead, body: String) {
        var head = HTTPRequestHead(version: .http1_1, method: method, uri: uri, headers: headers)
        if let body { head.headers.add(name: "Content-Length", value: "\(body.utf8.count)") }
        try channel.writeInbound(HTTPServerRequestPart.head(head))
        if let body {
            try channel.writeInbound(HTTPServerRequestPart.body(ByteBuffer(string: body)))
        }
        try channel.writeInbound(HTTPServerRequestPart.end(nil))
        channel.embeddedEventLoop.run()
        var answer: HTTPResponseHead?
        var text = ""
        while let part = try channel.readOutbound(as: HTTPServerResponsePart.self) {
            switch part {
            case .head(let head): answer = head
            case .body(.byteBuffer(let buffer)): text += String(buffer: buffer)
            default: break
            }
        }
        return (try #require(answer), text)
    }
}

struct HTTPHandlerTests {
    @Test func `a response has its length and the date, and HEAD has no body`() throws {
        let connection = try Connection()
        let (head, body) = try connection.ask(.GET, "/a%20b?x=1")
        #expect(head.status == .ok && body == "GET /a b \n")
        #expect(head.headers["Content-Length"] == ["\(body.utf8.count)"])
        #expect(head.headers["Date"].first?.hasSuffix(" GMT") == true)
        let other = try connection.ask(.HEAD, "/a")
        #expect(other.body.isEmpty && other.head.headers["Content-Length"] == ["9"])
    }

    @Test func `a body is passed on as a whole, and one that is too large is refused`() throws {
        let connection = try Connection()
        #expect(try connection.ask(.POST, "/", body: "0123456789").body == "POST / 0123456789\n")
        let (head, body) = try connection.ask(.POST, "/", body: "0123456789a")
        #expect(head.status == .payloadTooLarge && body == "the body may have at most 10 bytes\n")
    }

    @Test(arguments: [("Content-Length", "100000000000", 0), ("Transfer-Encoding", "chunked", 11)])
    func `a body that is too large is refused before its end`(
        name: String, value: String, sentCount: Int
    ) throws {
        let channel = try Connection().channel
        channel.connect(to: try SocketAddress(ipAddress: "127.0.0.1", port: 1), promise: nil)
        let head = HTTPRequestHead(
            version: .http1_1, method: .POST, uri: "/", headers: [name: value])
        try channel.writeInbound(HTTPServerRequestPart.head(head))
        for _ in 0..<sentCount {
            try channel.writeInbound(HTTPServerRequestPart.body(ByteBuffer(string: "x")))
        }
        channel.embeddedEventLoop.run()
        guard case .head(let answer)? = try channel.readOutbound(as: HTTPServerResponsePart.self)
        else { return #expect(Bool(false), "no response") }
        #expect(answer.status == .payloadTooLarge && answer.headers["Connection"] == ["close"])
        // A client that still sends must be able to read the response.
        #expect(channel.isActive)
        channel.embeddedEventLoop.advanceTime(by: HTTPHandler.lingerTime)
        #expect(!channel.isActive)
    }

    @Test func `with too many connections, only health probes are answered`() throws {
        let connection = try Connection(isCrowded: true)
        #expect(try connection.ask(.GET, "/livez").head.status == .ok)
        let (head, body) = try connection.ask(.GET, "/commands/stat")
        #expect(head.status == .serviceUnavailable && body.contains("for probes"))
        #expect(head.headers["Connection"] == ["close"])
        #expect(!connection.channel.isActive)
    }

    @Test func `an error of a responder gives the status 500`() throws {
        #expect(try Connection().ask(.GET, "/broken").head.status == .internalServerError)
    }

    @Test(
        arguments: [
            ([], nil), (["no address"], nil), (["10.1.2.3"], [10, 1, 2, 3]),
            (["10.9.9.9, 10.1.2.3"], [10, 1, 2, 3]), (["10.9.9.9", "10.1.2.3"], [10, 1, 2, 3]),
        ] as [([String], [UInt8]?)])
    func `only the last forwarded address counts, because clients can write the others`(
        _ values: [String], _ address: [UInt8]?
    ) {
        var head = HTTPRequestHead(version: .http1_1, method: .GET, uri: "/")
        for value in values { head.headers.add(name: "X-Forwarded-For", value: value) }
        #expect(HTTPRequest(head).forwardedAddress == address)
    }

    @Test func `parameters are decoded, and a name can occur several times`() {
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: "/m?n%5B%5D=a&n[]=b%2&c")
        let request = HTTPRequest(head)
        #expect(request.values(of: "n[]") == ["a", "b%2"])
        #expect(request.query == ["n[]": "b%2", "c": ""])
        #expect(request.values(of: "x") == nil)
    }
}
