// Questions to admin ports in containers, on other hosts, and behind TLS.

internal import Configuration
internal import Dispatch
package import Formats
internal import ServerProbes
import Specs
internal import Synchronization
import SystemCalls

/// A connection to a server's admin port, through a program such as `docker exec` or `ssh`.
///
/// It stays open between questions, because starting the program costs more than a question.
package final class AdminLine: Sendable {
    private static let answerSizeMax = 1 << 22
    private static let lines = Mutex<[[String]: AdminLine]>([:])

    private let command: [String]
    private let program = Mutex<ChildProgram?>(nil)

    init(_ command: [String]) { self.command = command }

    /// Returns the line to the admin port of a server, wherever the server runs.
    package static func line(to port: Int, of folder: ServerFolder) -> AdminLine {
        line(through: folder.adminCommand(port) ?? folder.adminTunnel(port))
    }

    /// Asks the servers for one command of their admin ports, all at the same time.
    ///
    /// The answer is nil for a server that cannot be asked in this way.
    package static func ask(
        _ command: String, _ folders: [ServerFolder], authentication: String?
    ) -> [JSONValue?] {
        let authorization = authentication.map { "Authorization: digest \($0)\r\n" } ?? ""
        let request = "GET /commands/\(command) HTTP/1.1\r\nHost: localhost\r\n\(authorization)\r\n"
        let lines = folders.map(line(to:))
        let answers = Mutex([JSONValue?](repeating: nil, count: lines.count))
        DispatchQueue.concurrentPerform(iterations: lines.count) { place in
            let answer = lines[place]?.ask(request, seconds: 5)
            guard let answer else { return }
            answers.withLock { $0[place] = JSONValue(parsing: answer) }
        }
        return answers.withLock { $0 }
    }

    /// Sends JSON to an address of the server, signed in with `authentication`; returns the answer.
    package func post(_ json: JSONValue, to path: String, authentication: String) -> JSONValue? {
        let body = json.text
        let head = [
            "POST \(path) HTTP/1.1", "Host: localhost", "Authorization: digest \(authentication)",
            "Content-Type: application/json", "Content-Length: \(body.utf8.count)", "", "",
        ]
        return ask(head.joined(separator: "\r\n") + body, seconds: 5)
            .flatMap { JSONValue(parsing: $0) }
    }

    /// Returns the line to a server; nil if this machine needs none.
    private static func line(to folder: ServerFolder) -> AdminLine? {
        folder.server.ports.admin.flatMap(folder.adminCommand).map(line(through:))
    }

    private static func line(through command: [String]) -> AdminLine {
        lines.withLock { lines in
            if let known = lines[command] { return known }
            let line = AdminLine(command)
            lines[command] = line
            return line
        }
    }

    /// Sends a request, and returns the body of the answer; nil if there is none.
    func ask(_ request: String, seconds: Double) -> String? {
        program.withLock { program in
            for _ in 0..<2 {
                let isNew = program == nil
                if isNew { program = ChildProgram(command, input: -1) }
                guard let input = program?.input, let output = program?.output else { return nil }
                if StreamSocket.sendAll(Array(request.utf8), to: input, seconds: seconds),
                    let answer = AdminLine.receive(output, seconds: seconds)
                {
                    return answer
                }
                if let ended = program.take() { _ = ended.finish(seconds: 0.5) }
                // A server closes a connection that was idle for long.
                if isNew { return nil }
            }
            return nil
        }
    }

    private static func receive(_ output: CInt, seconds: Double) -> String? {
        let end = MonotonicClock.seconds() + seconds
        var received: [UInt8] = []

        while received.count <= answerSizeMax {
            if let body = body(of: received) { return body }
            let left = end - MonotonicClock.seconds()
            guard left > 0, !Descriptor.wait(toRead: [output], seconds: left).isEmpty,
                let chunk = try? Descriptor.read(output), !chunk.isEmpty
            else { return nil }
            received += chunk
        }
        return nil
    }

    /// Returns the body of an answer over HTTP; nil if the answer is not complete.
    static func body(of answer: [UInt8]) -> String? {
        let blank = Array("\r\n\r\n".utf8)
        guard let head = answer.firstRange(of: blank) else { return nil }
        let name = "content-length:"
        let lines = String(decoding: answer[..<head.lowerBound], as: UTF8.self).lowercased()
            .split(separator: "\r\n")
        let line = lines.first { $0.hasPrefix(name) }
        let size = line.flatMap { Int($0.dropFirst(name.count).drop { $0 == " " }) } ?? 0
        let body = answer[head.upperBound...]
        return body.count < size ? nil : String(decoding: body.prefix(max(0, size)), as: UTF8.self)
    }
}

extension ServerFolder {

    /// Whether the admin port accepts only TLS.
    package var needsAdminTLS: Bool { settings.admin.needsTLS }

    /// Whether a browser needs a relay that adds the TLS of the key `tls`: it has no certificate.
    package var needsTLSRelay: Bool { spec.tlsStage != .off && needsAdminTLS }

    /// The host at which the server's own machine or container reaches its admin port.
    package var adminHost: String {
        guard let address = settings.admin.address, !HostName.isWildcard(address) else {
            return "localhost"
        }
        return address
    }

    /// Returns a command that leads to the admin port; nil if this machine reaches it without one.
    fileprivate func adminCommand(_ port: Int) -> [String]? {
        guard !needsAdminTLS else { return adminTunnel(port) }
        return host.tunnel(to: ProbeAddress(host: adminHost, port: port), of: self)
    }

    /// Returns the command that connects beside the server, with its keys if the port needs TLS.
    func adminTunnel(_ port: Int) -> [String] {
        host.command(["admin-passage", configurationPath, adminHost, String(port)], beside: self)
    }
}
