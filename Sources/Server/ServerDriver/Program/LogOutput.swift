import Dispatch
import NIOConcurrencyHelpers

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// A place where the lines of a log go: a file, a pipe, a socket or a terminal.
///
/// A line is written at once if the reader has room for it. Otherwise it waits for another thread,
/// so that a reader that has stopped does not stop the server.
///
/// If a tool renames or deletes the file, the next line goes to a new file of the former name.
final class LogOutput: Sendable, Equatable {
    /// Standard output.
    static let standard = LogOutput(STDOUT_FILENO)
    /// The most bytes that a writable pipe takes without waiting, on every system.
    private static let pieceSize = 512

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

    init(_ descriptor: CInt, backlogSizeMax: Int = 4 << 20) {
        self.descriptor = descriptor
        self.backlogSizeMax = backlogSizeMax
        var name = [CChar](repeating: 0, count: 4096)
        let count = unsafe readlink("/proc/self/fd/\(descriptor)", &name, 4096)
        let path = String(
            decoding: name.prefix(max(0, count)).map { UInt8(bitPattern: $0) }, as: UTF8.self)
        let own = FileIdentity(descriptor)
        self.path = own != nil && own == FileIdentity(path) ? path : nil
    }

    static func == (left: LogOutput, right: LogOutput) -> Bool { left === right }

    /// Writes a line without waiting for its reader.
    ///
    /// `notice` makes the line that takes the place of lost lines, from their number.
    func write(_ line: String, notice: @escaping @Sendable (Int) -> String) {
        backlog.withLockedValue { backlog in
            var rest = Array(line.utf8)[...]
            if !backlog.isInUse {
                followName()
                rest = send(rest, waits: false)
                guard !rest.isEmpty else { return }
                backlog.isInUse = true
                queue.async { self.drain() }
            }
            guard backlog.bytes.count < backlogSizeMax else {
                backlog.lostCount += 1
                backlog.notice = notice
                return
            }
            backlog.bytes += rest
        }
    }

    /// Gives the reader some time to take the waiting lines, before the process ends.
    func finish() {
        guard backlog.withLockedValue({ $0.isInUse }) else { return }
        let done = DispatchSemaphore(value: 0)
        queue.async { done.signal() }
        _ = done.wait(timeout: .now() + .seconds(2))
    }

    private func drain() {
        while true {
            let bytes: [UInt8] = backlog.withLockedValue { backlog in
                let taken = backlog
                backlog = Backlog(isInUse: !taken.bytes.isEmpty)
                return taken.bytes + Array((taken.notice?(taken.lostCount) ?? "").utf8)
            }
            guard !bytes.isEmpty else { return }
            _ = send(bytes[...], waits: true)
        }
    }

    /// Returns the bytes that the reader has no room for; none after an error.
    private func send(_ bytes: ArraySlice<UInt8>, waits: Bool) -> ArraySlice<UInt8> {
        // A file always has room.
        let size = path == nil ? LogOutput.pieceSize : bytes.count
        var rest = bytes
        while !rest.isEmpty {
            var polled = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
            let count = unsafe poll(&polled, 1, waits ? -1 : 0)
            if count < 0, errno == EINTR { continue }
            guard count != 0 else { return rest }
            guard ServerLog.write(rest.prefix(size), to: descriptor) else { return [] }
            rest = rest.dropFirst(size)
        }
        return []
    }

    /// Opens the file again if its name leads to another file, or to none.
    ///
    /// If that fails, the lines go to the former file.
    private func followName() {
        guard let path, let own = FileIdentity(descriptor), own != FileIdentity(path) else {
            return
        }
        var facts = stat()
        _ = unsafe fstat(descriptor, &facts)
        let flags = O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK
        let new = unsafe open(path, flags, facts.st_mode & 0o666)
        guard new >= 0 else { return }
        defer { close(new) }
        guard FileIdentity(new) != nil else { return }
        // The report of a crash belongs into the same file.
        if FileIdentity(STDERR_FILENO) == own { _ = dup2(new, STDERR_FILENO) }
        let inheritance = fcntl(descriptor, F_GETFD)
        _ = dup2(new, descriptor)
        _ = fcntl(descriptor, F_SETFD, inheritance)
    }
}

/// What tells one regular file from all others; nil for anything else.
private struct FileIdentity: Equatable {
    private let device: dev_t
    private let number: ino_t

    init?(_ descriptor: CInt) {
        var facts = stat()
        guard unsafe fstat(descriptor, &facts) == 0 else { return nil }
        self.init(facts: facts)
    }

    init?(_ path: String) {
        var facts = stat()
        guard unsafe stat(path, &facts) == 0 else { return nil }
        self.init(facts: facts)
    }

    private init?(facts: stat) {
        guard facts.st_mode & mode_t(S_IFMT) == mode_t(S_IFREG) else { return nil }
        device = facts.st_dev
        number = facts.st_ino
    }
}
