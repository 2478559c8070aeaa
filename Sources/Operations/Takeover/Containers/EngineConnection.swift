// Asks the container engine of this machine through its socket. Its command line cannot create a
// container from the description of another one; the socket can.

import Formats
import Messages
import ServerProbes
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
        var fetch = HTTPFetch(dial, method: method, path: resource, json: body?.text)
        fetch.sizeMax = .max
        let response = try response(Probe.send(fetch))
        let (status, value) = (response.status, JSONValue(parsing: response.text) ?? .null)
        // 304 says that the container is already in the desired state.
        guard status < 400 else {
            let reason = value["message"]?.string ?? "status \(status)"
            throw LauncherError("the container engine refuses: \(reason)")
        }
        return value
    }

    /// Returns the content of a file in a container; nil if there is none, or if it is too large.
    func file(_ path: String, in container: String) throws(LauncherError) -> [UInt8]? {
        let name = PercentCoding.encode(path, keeping: "/._-")
        let result = Probe.send(
            HTTPFetch(dial, path: "/containers/\(container)/archive?path=\(name)"))
        // For a folder, the engine sends all that is in it.
        guard result.failure != .tooLarge else { return nil }
        let response = try response(result)
        guard response.status == 200 else { return nil }
        return EngineConnection.firstFile(inArchive: Array(response.body.readableBytesView))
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

    private var dial: Dial {
        // The engine answers a stop only after the container's own timeout.
        var dial = Dial(host: "docker", port: 80, milliseconds: 3_600_000)
        dial.socketPath = path
        return dial
    }

    private func response(
        _ result: Result<HTTPFetch.Response, ProbeFailure>
    ) throws(LauncherError) -> HTTPFetch.Response {
        try result.mapError { LauncherError("\(path): \($0.description)") }.get()
    }
}
