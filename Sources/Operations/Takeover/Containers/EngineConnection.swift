// Asks the container engine of this machine through its socket. Its command line cannot create a
// container from the description of another one; the socket can.

import Formats
import Messages
import SystemCalls

/// The engine's HTTP interface.
///
/// https://docs.docker.com/reference/api/engine/
struct EngineConnection {
    /// The path of the engine's socket.
    private let path: String

    /// Finds the socket; nil if there is no engine on this machine.
    init?() {
        let named = ProcessEnvironment["DOCKER_HOST"] ?? ""
        let path = named.hasPrefix("unix://") ? String(named.dropFirst(7)) : "/var/run/docker.sock"
        guard Files.may([.read, .write], path) else { return nil }
        self.path = path
    }

    /// Sends a request, and returns the JSON of the answer; null if the answer has none.
    @discardableResult
    func ask(
        _ method: String, _ resource: String, _ body: JSONValue? = nil
    ) throws(LauncherError) -> JSONValue {
        let question = body?.text ?? ""
        // With version 1.0, the answer ends with the connection.
        let head =
            "\(method) \(resource) HTTP/1.0\r\nHost: docker\r\nContent-Type: application/json\r\n"
            + "Content-Length: \(question.utf8.count)\r\n\r\n"
        let answer = String(decoding: try exchange(Array((head + question).utf8)), as: UTF8.self)
        // A line end is one character, so an empty line is two of them.
        let lines = answer.split(separator: "\r\n", omittingEmptySubsequences: false)
        guard let status = lines[0].split(separator: " ").dropFirst().first.flatMap({ Int($0) })
        else {
            throw LauncherError("the container engine gives no answer to \(method) \(resource)")
        }
        let content = lines.drop { !$0.isEmpty }.dropFirst().joined(separator: "\r\n")
        let value = JSONValue(parsing: content) ?? .null
        // 304 says that the container is already in the desired state.
        guard status < 400 else {
            let reason = value["message"]?.string ?? "status \(status)"
            throw LauncherError("the container engine refuses: \(reason)")
        }
        return value
    }

    /// The most bytes that are read for one file.
    ///
    /// For a folder, the engine sends all that is in it.
    private static let fileMax = 4 << 20

    /// Returns the content of a file in a container; nil if there is none, or if it is too large.
    func file(_ path: String, in container: String) throws(LauncherError) -> [UInt8]? {
        let name = PercentCoding.encode(path, keeping: "/._-")
        let head =
            "GET /containers/\(container)/archive?path=\(name) HTTP/1.0\r\nHost: docker\r\n\r\n"
        let answer = try exchange(Array(head.utf8), answerMax: EngineConnection.fileMax)
        let mark = Array("\r\n\r\n".utf8)
        guard answer.count > 12, String(decoding: answer[9..<12], as: UTF8.self) == "200",
            let start = answer.indices.first(where: { answer[$0...].starts(with: mark) })
        else { return nil }
        return EngineConnection.firstFile(inArchive: Array(answer[(start + 4)...]))
    }

    /// Returns the content of a tar archive with one file; nil if that is a folder or a link.
    static func firstFile(inArchive bytes: [UInt8]) -> [UInt8]? {
        // The size is in octal digits, and the type is 0 for a file.
        guard bytes.count >= 512, [0, UInt8(ascii: "0")].contains(bytes[156]),
            let size = Int(
                String(decoding: bytes[124..<135], as: UTF8.self).filter(\.isNumber), radix: 8),
            size <= bytes.count - 512
        else { return nil }
        return Array(bytes[512..<(512 + size)])
    }

    /// Returns the answer to a request, or the beginning of one that is longer than `answerMax`.
    private func exchange(
        _ request: [UInt8], answerMax: Int = .max
    ) throws(LauncherError) -> [UInt8] {
        do throws(SystemError) {
            let socket = try StreamSocket.connect(toPath: path)
            defer { Descriptor.close(socket) }
            guard StreamSocket.sendAll(request, to: socket, seconds: 30) else { throw .last }
            Descriptor.setBlocking(true, socket)
            var received: [UInt8] = []
            while received.count <= answerMax, let chunk = try? Descriptor.read(socket),
                !chunk.isEmpty
            {
                received += chunk
            }
            return received
        } catch { throw LauncherError("\(path): \(error)") }
    }
}
