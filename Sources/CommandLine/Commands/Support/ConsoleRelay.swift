import Ensembles
import Messages
import ServerHosts
import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The background process that leads a port of this machine to a console that it cannot reach directly.
enum ConsoleRelay {
    /// Seconds until it must have reached the server.
    private static let patience = 30.0

    /// Starts `aviary console-relay`, or finds the one that runs; returns its port.
    ///
    /// With `isOnlyForFindings` it opens no port, and only tells the console what the doctor finds.
    static func start(
        to port: Int, of server: Int, _ folder: EnsembleFolder, isOnlyForFindings: Bool = false
    ) throws -> Int {
        var ends: [CInt] = [-1, -1]
        guard unsafe pipe(&ends) == 0 else {
            throw LauncherError("pipe: \(Platform.text(of: errno))")
        }
        _ = fcntl(ends[0], F_SETFD, FD_CLOEXEC)
        let home = folder.path.dropLast(folder.name.count + 1)
        var words = [
            "console-relay", String(server), String(port), "--ensemble", folder.name, "--dir",
            home.isEmpty ? "/" : String(home),
        ]
        if isOnlyForFindings { words.append("--only-findings") }
        let (_, failure) = LocalProcess.spawn(
            Program.path, words, adding: [], [(ends[1], 1), (ends[1], 2)])
        _ = Platform.close(ends[1])
        defer { _ = Platform.close(ends[0]) }
        guard failure == 0 else {
            throw LauncherError("\(Program.path): \(Platform.text(of: failure))")
        }
        let answer = firstLine(ends[0])
        guard let port = Int(answer) else {
            let reason = answer.hasPrefix("aviary: ") ? String(answer.dropFirst(8)) : answer
            throw LauncherError(
                .unreachable,
                reason.isEmpty ? "the console cannot be reached within \(Int(patience)) s" : reason)
        }
        return port
    }

    /// Reads a line; returns what there is at the end of the input, or when time is up.
    private static func firstLine(_ descriptor: CInt) -> String {
        let end = MonotonicClock.seconds() + patience
        var received: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 4096)
        while !received.contains(UInt8(ascii: "\n")), received.count < 1 << 16 {
            var polled = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            let left = Int((end - MonotonicClock.seconds()) * 1000)
            guard left > 0 else { break }
            let count = unsafe poll(&polled, 1, CInt(clamping: left))
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { break }
            let size = Platform.read(descriptor, &chunk)
            guard size > 0 else { break }
            received += chunk[..<size]
        }
        return String(decoding: received.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
    }
}
