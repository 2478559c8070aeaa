import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import ServerProbes

/// Sends requests with TLS to one host, whose certificate a given CA has signed.
package struct HTTPSClient: Sendable {
    private static let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    private let host: String
    private let port: Int
    private let context: NIOSSLContext

    /// Creates a client; `authorities` is the path of a PEM file.
    package init(host: String, port: Int, authorities: String) throws {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.trustRoots = .file(authorities)
        (self.host, self.port) = (host, port)
        context = try NIOSSLContext(configuration: configuration)
    }

    /// Sends a request, and returns the status and the body of its response.
    ///
    /// `receive` gets the body of a successful response instead, piece by piece as it arrives.
    package func send(
        _ method: String, _ path: String, headers: [(String, String)], body: String = "",
        seconds: Int, receive: (@Sendable ([UInt8]) -> Void)? = nil
    ) async throws -> (status: Int, body: String, retryAfter: Int?) {
        var dial = Dial(host: host, port: port, milliseconds: 1000 * seconds)
        dial.useTLS(context)
        var fetch = HTTPFetch(dial, method: method, path: path)
        (fetch.headers, fetch.body) = (HTTPHeaders(headers), ByteBuffer(string: body))
        fetch.receive = receive
        if receive != nil { fetch.sizeMax = .max }
        let response = try await fetch.send(on: HTTPSClient.group.next()).get()
        return (
            response.status, response.text,
            response.headers.first(name: "Retry-After").flatMap { Int($0) }
        )
    }

    /// Returns a small file that a host serves without TLS; nil after any failure.
    package static func plainText(_ path: String, host: String, port: Int) async -> String? {
        var fetch = HTTPFetch(Dial(host: host, port: port, milliseconds: 3000), path: path)
        fetch.sizeMax = 4096
        let response = try? await fetch.send(on: group.next()).get()
        return response?.status == 200 ? response?.text : nil
    }
}
