import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Testing

@testable import ServerProbes

/// A server that answers every request with the same bytes, whatever they are.
private final class ScriptedHTTP: Sendable {
    private final class Handler: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        private let server: ScriptedHTTP
        private var text = ""

        init(_ server: ScriptedHTTP) { self.server = server }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            text += String(buffer: unwrapInboundIn(data))
            guard text.contains("\r\n\r\n"), let answer = server.answer else { return }
            server.request.withLockedValue { $0 = text }
            let channel = context.channel
            channel.writeAndFlush(ByteBuffer(string: answer)).whenComplete { [server] _ in
                if server.closes { channel.close(promise: nil) }
            }
        }
    }

    let loop: any EventLoop
    let request = NIOLockedValueBox("")
    private let channel: any Channel
    private let port: Int
    /// The answer; nil if the server stays silent.
    private let answer: String?
    private let closes: Bool

    init(_ answer: String?, closes: Bool = false) throws {
        self.answer = answer
        self.closes = closes
        loop = MultiThreadedEventLoopGroup.singleton.next()
        let this = NIOLockedValueBox<ScriptedHTTP?>(nil)
        channel = try ServerBootstrap(group: loop)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    guard let server = this.withLockedValue(\.self) else { return }
                    try channel.pipeline.syncOperations.addHandler(Handler(server))
                }
            }
            .bind(host: "127.0.0.1", port: 0).wait()
        port = channel.localAddress?.port ?? 0
        this.withLockedValue { $0 = self }
        channel.closeFuture.whenComplete { _ in this.withLockedValue { $0 = nil } }
    }

    func stop() { try? channel.close().wait() }

    /// Sends a request, and returns the status with the body, or the error.
    func fetch(_ adjust: (inout HTTPFetch) -> Void = { _ in }) -> String {
        var fetch = HTTPFetch(Dial(host: "127.0.0.1", port: port), path: "/a?b=c")
        fetch.dial.timeout = .seconds(20)
        adjust(&fetch)
        do {
            let answer = try fetch.send(on: loop).wait()
            return "\(answer.status) \(String(buffer: answer.body))"
        } catch {
            return "\(error)"
        }
    }
}

struct HTTPFetchTests {
    @Test func `a request has its host and length, and the connection closes after it`() throws {
        let server = try ScriptedHTTP("HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\n\r\nno")
        defer { server.stop() }
        let answer = server.fetch {
            $0.method = .POST
            $0.headers = ["Content-Type": "text/plain"]
            $0.body = ByteBuffer(string: "hello")
        }
        #expect(answer == "404 no")
        let lines = server.request.withLockedValue(\.self).split(separator: "\r\n")
        #expect(lines.first == "POST /a?b=c HTTP/1.1")
        #expect(lines.contains { $0.hasPrefix("Host: 127.0.0.1:") })
        #expect(lines.contains("Content-Length: 5") && lines.contains("Connection: close"))
        #expect(lines.contains("Content-Type: text/plain"))
    }

    @Test(
        arguments: [
            ("HTTP/1.1 200 OK\r\n\r\nuntil the end", "200 until the end"),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n", "200 ab"),
            ("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf", "\(ProbeFailure.closed)"),
            ("HTTP/1.1 200 OK\r\nContent-", "\(ProbeFailure.closed)"),
            ("", "\(ProbeFailure.closed)"),
            ("SSH-2.0-OpenSSH\r\n", "its answer is not HTTP"),
            (
                "HTTP/1.1 200 OK\r\nContent-Length: 5000\r\n\r\n"
                    + String(repeating: "x", count: 5000), "\(ProbeFailure.tooLarge)"
            ),
            (
                "HTTP/1.1 200 OK\r\n" + String(repeating: "A: b\r\n", count: 1000),
                "\(ProbeFailure.tooLarge)"
            ),
            (
                "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\na"
                    + "HTTP/1.1 500 No\r\nContent-Length: 1\r\n\r\nb", "200 a"
            ),
        ])
    func `every answer gives a response or an error`(_ answer: String, _ result: String) throws {
        let server = try ScriptedHTTP(answer, closes: true)
        defer { server.stop() }
        #expect(server.fetch { $0.sizeMax = 4000 } == result)
    }

    @Test func `a silent server costs no more than the limit`() throws {
        let server = try ScriptedHTTP(nil)
        defer { server.stop() }
        #expect(server.fetch { $0.dial.timeout = .milliseconds(50) } == "\(ProbeFailure.late)")
    }

    @Test func `a closed port, and a path that would add a header`() throws {
        let server = try ScriptedHTTP("")
        server.stop()
        #expect(server.fetch() == "Connection refused")
        #expect(server.fetch { $0.path = "/ HTTP/1.1\r\nX: y" }.contains("not encoded"))
    }
}
