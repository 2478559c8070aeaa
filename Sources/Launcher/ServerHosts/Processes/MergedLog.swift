package import Formats
package import Messages
import Specs
import Storage

/// A line of a server's log.
package struct LogLine: Sendable {
    /// The id of the server.
    package let id: Int
    /// The line as the server wrote it.
    package let content: String
    /// The line marked with the server's id, for people.
    package let text: String

    /// The line as JSON.
    package var json: JSONValue {
        .fields(["server": .integer(id), "line": .string(content)])
    }
}

/// The logs of all servers as one, with each line marked with the server's id.
package struct MergedLog {
    private let servers: [ServerFolder]
    var offsets: [Int: Int64] = [:]
    private var partial: [Int: [UInt8]] = [:]
    private let isColoured: Bool
    /// Lines that were read, but not returned yet.
    private var waiting: [Int: [(time: String, content: String)]] = [:]
    /// The time of each server's last line.
    ///
    /// A line without a time, for example of a stack trace, gets the same time.
    private var lastTimes: [Int: String] = [:]
    /// Servers whose logs had more data than was read.
    private var hadMore: Set<Int> = []
    private let chunkSize: Int
    /// Servers whose logs are read from the middle of a line.
    var startsWithinLine: Set<Int> = []

    /// Follows the logs, from their ends or from their beginnings.
    package init(_ servers: [ServerFolder], isColoured: Bool, fromStart: Bool) {
        self.init(servers, isColoured: isColoured, fromStart: fromStart, chunkSize: 1 << 20)
    }

    init(_ servers: [ServerFolder], isColoured: Bool, fromStart: Bool, chunkSize: Int) {
        servers.connect()
        self.chunkSize = chunkSize
        self.servers = servers
        self.isColoured = isColoured
        for server in servers {
            let size = (try? server.fileSystem.size(of: server.logPath)) ?? 0
            offsets[server.server.id] = fromStart ? 0 : size
        }
    }

    /// Returns the lines since the last call, ordered by time; if there are many, only some of
    /// them.
    ///
    /// A line is returned only when no server can have an earlier one that was not read yet.
    package mutating func newLines() -> [LogLine] {
        var isMoreExpected: Set<Int> = []
        for server in servers where (waiting[server.server.id] ?? []).isEmpty {
            let id = server.server.id
            if read(server) { isMoreExpected.insert(id) }
        }
        // Servers with lines left from the last call may have more lines in their logs.
        for (id, lines) in waiting where !lines.isEmpty && hadMore.contains(id) {
            isMoreExpected.insert(id)
        }
        hadMore = isMoreExpected
        var places: [Int: Int] = [:]
        var lines: [LogLine] = []
        while let next = earliest(places) {
            let (place, id) = next
            guard let line = waiting[id]?[places[id, default: 0]] else { break }
            lines.append(
                LogLine(id: id, content: line.content, text: marked(line.content, id, place)))
            places[id, default: 0] += 1
            let isEmpty = places[id, default: 0] == waiting[id]?.count
            if isEmpty, isMoreExpected.contains(id) { break }
        }
        for (id, count) in places { waiting[id]?.removeFirst(count) }
        return lines
    }

    /// Returns the server with the earliest line that was not returned yet, and its index.
    private func earliest(_ places: [Int: Int]) -> (place: Int, id: Int)? {
        var found: (place: Int, id: Int, time: String)?
        for (place, server) in servers.enumerated() {
            let id = server.server.id
            let next = places[id, default: 0]
            guard let lines = waiting[id], next < lines.count else { continue }
            if let found, found.time <= lines[next].time { continue }
            found = (place, id, lines[next].time)
        }
        return found.map { ($0.place, $0.id) }
    }

    /// Returns the time of a line, in the same format for text and for JSON logs.
    private static func time(of line: String) -> String? {
        let start = "{\"time\":\""
        let text = line.hasPrefix(start) ? line.dropFirst(start.count) : line[...]
        guard text.first?.isNumber ?? false else { return nil }
        return String(text.prefix(23).map { $0 == "T" ? " " : $0 == "." ? "," : $0 })
    }

    private func marked(_ line: String, _ id: Int, _ place: Int) -> String {
        guard isColoured else { return "\(id) | \(line)" }
        let colours = [36, 33, 35, 32, 34, 31]
        return "\u{1b}[\(colours[place % colours.count])m\(id) |\u{1b}[0m \(line)"
    }

    /// Reads the next part of a log; returns whether there is more.
    private mutating func read(_ server: ServerFolder) -> Bool {
        let id = server.server.id
        guard let file = try? server.fileSystem.open(server.logPath, .read) else { return false }
        var offset = offsets[id] ?? 0
        var bytes = (try? file.read(at: offset, count: chunkSize)) ?? []
        if bytes.isEmpty, let size = try? file.size(), size < offset {
            // The log was truncated, and begins again.
            offset = 0
            partial[id] = []
            bytes = (try? file.read(at: 0, count: chunkSize)) ?? []
        }
        offsets[id] = offset + Int64(bytes.count)
        guard !bytes.isEmpty else { return false }
        var whole = (partial[id] ?? []) + bytes
        guard let end = whole.lastIndex(of: UInt8(ascii: "\n")) else {
            partial[id] = whole
            return bytes.count == chunkSize
        }
        partial[id] = Array(whole[(end + 1)...])
        whole.removeSubrange(end...)
        let isCut = startsWithinLine.remove(id) != nil
        for each in whole.split(separator: UInt8(ascii: "\n")).dropFirst(isCut ? 1 : 0) {
            let content = String(decoding: each, as: UTF8.self)
            let time = MergedLog.time(of: content) ?? lastTimes[id] ?? ""
            lastTimes[id] = time
            waiting[id, default: []].append((time, content))
        }
        return bytes.count == chunkSize
    }

    /// Returns the last line since the server's last start that says what went wrong.
    ///
    /// A paused server writes nothing; for it, the result says that it is paused.
    package static func reason(of server: ServerFolder, onlyLastError: Bool = false) -> Message {
        let id = server.server.id
        guard !server.isPaused else {
            return "it is paused, and '\(run: .resume, id)' lets it continue"
        }
        guard let file = try? server.fileSystem.open(server.logPath, .read),
            let size = try? file.size()
        else { return "it has no log" }
        let from = max(server.logMark(size: size), size - 8192)
        guard let bytes = try? file.read(at: from, count: 8192) else { return "it has no log" }
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
        if onlyLastError {
            // A killed server writes nothing, and an older complaint is no reason.
            let last = lines.reversed().prefix { !$0.contains("INFO") && !$0.contains("WARN") }
            // On a full disk, the last line may not fit.
            if let full = lines.suffix(10).last(where: { $0.contains("No space left") }) {
                return Message(String(full))
            }
            guard !last.isEmpty else { return "its log names no reason" }
        }
        let telling =
            lines.last {
                $0.contains("ERROR") || $0.contains("error") || $0.contains("Fatal")
            } ?? lines.last { $0.contains("WARN") } ?? lines.last { isComplaint($0) }
        return Message(String(telling ?? lines.last ?? "it has said nothing since it was started"))
    }

    /// Whether a line is a typical complaint of a program that is not a server.
    private static func isComplaint(_ line: Substring) -> Bool {
        ["No such file", "not found", "denied", "cannot", "nvalid", "sage:"].contains {
            line.contains($0)
        }
    }
}
