import Formats
import SystemCalls

/// Decides which HTTP requests of one connection may enter a tunnel that adds a server's certificate.
///
/// Every user of this machine can connect to the tunnel's port. So each request must have the
/// administrator's password, and no byte of another request reaches the server.
struct TunnelGate {
    private static let headSizeMax = 64 << 10
    /// The request for the page, which has no data, and which a browser loads before it can sign in.
    private static let pageRequest = Array("GET /console HTTP/1.1\r\nHost: localhost\r\n\r\n".utf8)

    /// The answer to a request without the password.
    static let refusal: [UInt8] = {
        let reason = "This tunnel serves only the administrator of the ensemble."
        let body = JSONValue.fields(["error": .string(reason)]).text
        let lines = [
            "HTTP/1.1 401 Unauthorized", "Content-Type: application/json", "Connection: close",
            "Content-Length: \(body.utf8.count)", "", body,
        ]
        return Array(lines.joined(separator: "\r\n").utf8)
    }()

    /// Whether a request was refused; nothing passes after it.
    private(set) var isClosed = false

    private let accepts: @Sendable (String) -> Bool
    private var waiting: [UInt8] = []
    /// The bytes that the body of the last request still lacks.
    private var bodyLeft = 0

    /// Creates a gate; `accepts` checks a `user:password`.
    init(_ accepts: @escaping @Sendable (String) -> Bool) { self.accepts = accepts }

    /// Takes bytes of the caller, and returns those for the server.
    mutating func pass(_ bytes: [UInt8]) -> [UInt8] {
        guard !isClosed else { return [] }
        waiting += bytes
        var passed: [UInt8] = []
        while !isClosed {
            let count = min(bodyLeft, waiting.count)
            passed += waiting.prefix(count)
            waiting.removeFirst(count)
            bodyLeft -= count
            guard let end = waiting.firstRange(of: Array("\r\n\r\n".utf8))?.upperBound else {
                isClosed = waiting.count > TunnelGate.headSizeMax
                break
            }
            if let head = admit(Array(waiting[..<end])) { passed += head } else { isClosed = true }
            waiting.removeFirst(end)
        }
        return passed
    }

    /// Returns what the server gets for the head of a request; nil if the request is refused.
    private mutating func admit(_ head: [UInt8]) -> [UInt8]? {
        let lines = String(decoding: head, as: UTF8.self).split(separator: "\r\n")
        func header(_ name: String) -> Substring? {
            lines.dropFirst().first { $0.lowercased().hasPrefix(name + ":") }?
                .dropFirst(name.count + 1).drop { $0 == " " }
        }
        // Without its length, the end of a body and the next request cannot be told apart.
        guard header("transfer-encoding") == nil, let size = UInt32(header("content-length") ?? "0")
        else { return nil }
        let scheme = "digest "
        if let claim = header("authorization"), claim.hasPrefix(scheme),
            accepts(String(claim.dropFirst(scheme.count)))
        {
            bodyLeft = Int(size)
            return head
        }
        let isPage = ["GET /console ", "GET /console/ "].contains { head.starts(with: $0.utf8) }
        return isPage && size == 0 ? TunnelGate.pageRequest : nil
    }
}

extension TunnelGate {
    /// Passes the requests of a caller to the input of a program until one of them ends; closes both.
    ///
    /// The program writes its answers to the caller itself.
    func run(from caller: CInt, to program: CInt) {
        defer { for socket in [caller, program] { Descriptor.close(socket) } }
        var gate = self
        while true {
            let ready = Descriptor.wait(toRead: [caller, program], seconds: 60)
            if ready.isEmpty { continue }
            guard !ready.contains(program), let bytes = try? Descriptor.read(caller), !bytes.isEmpty
            else { return }
            // Closing with unread bytes would reset the connection before the caller has the refusal.
            if gate.isClosed { continue }
            guard StreamSocket.sendAll(gate.pass(bytes), to: program, seconds: 60) else { return }
            guard gate.isClosed else { continue }
            _ = StreamSocket.sendAll(TunnelGate.refusal, to: caller, seconds: 5)
            StreamSocket.stopSending(caller)
        }
    }
}
