import Dispatch
import NIOConcurrencyHelpers
import SystemCalls

/// A place where the lines of a log go: a file, a pipe, a socket or a terminal.
///
/// A line is written at once if the reader has room for it. Otherwise it waits for another thread,
/// so that a reader that has stopped does not stop the server.
/// A file does not tell that its volume hangs, so that thread writes all its lines.
///
/// If a tool renames or deletes the file, the next line goes to a new file of the former name.
final class LogOutput: Sendable, Equatable {
    /// Standard output.
    static let standard = LogOutput(Descriptor.standardOutput)
    /// The most bytes that a writable pipe takes without waiting, on every system.
    private static let pieceSize = 512

    /// How long the caller waits until a line is in its file.
    private static let filePatience = DispatchTimeInterval.milliseconds(20)

    private struct Backlog {
        var bytes: [UInt8] = []
        /// Whether the other thread writes.
        var isInUse = false
        /// The lines that had no room since the last one that had.
        var lostCount = 0
        /// Makes the line that reports the lost lines.
        var notice: (@Sendable (Int) -> String)?
    }

    private let descriptor: CInt
    /// The name of the file; nil if it is no regular file, or the system does not tell.
    private let path: String?
    private let backlogSizeMax: Int
    private let backlog = NIOLockedValueBox(Backlog())
    private let queue = DispatchQueue(label: "log")
    private let writing = DispatchGroup()
    private let recent = NIOLockedValueBox((second: 0, count: 0))

    init(_ descriptor: CInt, backlogSizeMax: Int = 4 << 20) {
        self.descriptor = descriptor
        self.backlogSizeMax = backlogSizeMax
        self.path = Descriptor.path(of: descriptor).flatMap { path in
            let own = FileStatus(descriptor: descriptor)
            return own?.kind == .file && own?.isSameFile(as: FileStatus(path)) == true ? path : nil
        }
    }

    static func == (left: LogOutput, right: LogOutput) -> Bool { left === right }

    /// Writes a line without waiting for its reader.
    ///
    /// `notice` makes the line that takes the place of lost lines, from their number.
    func write(_ line: String, notice: @escaping @Sendable (Int) -> String) {
        var hasWoken = false
        backlog.withLockedValue { backlog in
            var rest = Array(line.utf8)[...]
            if !backlog.isInUse {
                if path == nil { rest = send(rest, waits: false) }
                guard !rest.isEmpty else { return }
                (backlog.isInUse, hasWoken) = (true, true)
                queue.async(group: writing) { self.drain() }
            }
            guard backlog.bytes.count < backlogSizeMax else {
                backlog.lostCount += 1
                backlog.notice = notice
                return
            }
            backlog.bytes += rest
        }
        // The last lines before a crash matter most.
        guard hasWoken, path != nil, !countsAsFlood() else { return }
        _ = writing.wait(timeout: .now() + LogOutput.filePatience)
    }

    /// Counts a line; returns whether this second has too many to wait for each, as an audit log can.
    private func countsAsFlood() -> Bool {
        let second = Int(MonotonicClock.seconds())
        return recent.withLockedValue { recent in
            recent = (second, recent.second == second ? recent.count + 1 : 1)
            return recent.count > 50
        }
    }

    /// Gives the reader some time to take the waiting lines, before the process ends.
    func finish() { _ = writing.wait(timeout: .now() + .seconds(2)) }

    private func drain() {
        while true {
            let bytes: [UInt8] = backlog.withLockedValue { backlog in
                let taken = backlog
                backlog = Backlog(isInUse: !taken.bytes.isEmpty)
                return taken.bytes + Array((taken.notice?(taken.lostCount) ?? "").utf8)
            }
            guard !bytes.isEmpty else { return }
            followName()
            _ = send(bytes[...], waits: true)
        }
    }

    /// Returns the bytes that the reader has no room for; none after an error.
    private func send(_ bytes: ArraySlice<UInt8>, waits: Bool) -> ArraySlice<UInt8> {
        // A file always has room.
        let size = path == nil ? LogOutput.pieceSize : bytes.count
        var rest = bytes
        while !rest.isEmpty {
            guard Descriptor.hasRoom(descriptor, waiting: waits) else { return rest }
            guard let count = try? Descriptor.writeSome(rest.prefix(size), to: descriptor),
                count > 0
            else { return [] }
            rest = rest.dropFirst(count)
        }
        return []
    }

    /// Opens the file again if its name leads to another file, or to none.
    ///
    /// If that fails, the lines go to the former file.
    private func followName() {
        guard let path, let own = FileStatus(descriptor: descriptor), own.kind == .file,
            !own.isSameFile(as: FileStatus(path)),
            let new = try? Descriptor.open(
                path, [.write, .create, .append, .noFollow, .nonBlocking], mode: own.mode & 0o666)
        else { return }
        defer { Descriptor.close(new) }
        guard FileStatus(descriptor: new)?.kind == .file else { return }
        // The report of a crash belongs into the same file.
        if own.isSameFile(as: FileStatus(descriptor: Descriptor.standardError)) {
            try? Descriptor.copy(new, to: Descriptor.standardError)
        }
        Descriptor.redirect(descriptor, to: new)
    }
}
