internal import DataHistory
internal import Dispatch
internal import Storage
internal import Synchronization
import SystemCalls

/// Keeps a command of the user supplied with the stream of a backup, on a thread of its own.
final class StreamRun: Sendable {
    private struct State {
        var isStopped = false
        var isOver = false
        /// Whether the last stream has ended for the next one, which has not begun.
        var isRotated = false
        /// Where the next command goes on if this one fails; nil before the first snapshot.
        ///
        /// It is what was sent a minute or two ago. The command may not have stored later bytes yet.
        var position: KeepRule.Position?
        /// What was sent at a later time, in seconds of the monotonic clock.
        var sent: (position: KeepRule.Position, time: Double)?
        /// Why the command must get a new stream.
        var interruption: String?
        /// Since when the command has read nothing, in seconds of the monotonic clock; nil if it reads.
        var silentSince: Double?
        var isSilenceTold = false
        var damage: BackupStream.Damage?
        var complaint: String?
        var failure: String?
        var delivery = StreamDelivery()
        /// Up to when the backup's folder has all writes, in milliseconds since 1970.
        var reach: Int64?
    }

    /// How often a command is started that ends soon each time.
    private static let attemptsMax = 10
    /// A command that has run for so long is right, in seconds.
    private static let soundSeconds = 60.0
    /// How long the command may take to end after the end of the stream, in seconds.
    private static let timeout = 600.0
    /// How long the command may read nothing before the user hears of it, in seconds.
    private static let silenceMax = 60.0
    /// How long the command may take to store what it has read, in seconds.
    private static let storageTime = 60.0

    private let command: String
    private let path: String
    /// The time after which a stream ends and the next one begins, in milliseconds; nil for never.
    private let rotate: Int64?
    /// The seconds for which the next stream may wait for a change.
    private let idleSeconds = Double(ProcessEnvironment["AVIARY_BACKUP_IDLE_SECONDS"] ?? "") ?? 0
    private let say: @Sendable (String) -> Void
    private let created = WallClock.milliseconds()
    private let state: Mutex<State> = Mutex(State())

    /// Starts the command with the stream of the backup in the folder at `path`.
    convenience init(
        _ command: String, of path: String, rotate: Int64? = nil, givesUp: Bool = true,
        say: @escaping @Sendable (String) -> Void
    ) {
        self.init(command, path, rotate, say)
        DispatchQueue(label: "stream").async { self.run(givesUp: givesUp) }
    }

    private init(
        _ command: String, _ path: String, _ rotate: Int64?,
        _ say: @escaping @Sendable (String) -> Void
    ) {
        (self.command, self.path, self.rotate, self.say) = (command, path, rotate, say)
    }

    /// Gives the command what a backup has now; returns why that has failed, or nil.
    static func once(
        _ command: String, of path: String, say: @escaping @Sendable (String) -> Void
    ) -> String? {
        let run = StreamRun(command, path, nil, say)
        run.stop()
        return run.runOnce()
    }

    /// Up to when the command has everything, in milliseconds since 1970; nil if that is unknown.
    var delivered: Int64? { state.withLock { $0.delivery.time } }

    /// Notes up to when the backup's folder has all writes.
    func advance(to reach: Int64?) { state.withLock { $0.reach = reach } }

    /// Which files the command still needs; nil if it needs none yet.
    var position: KeepRule.Position? { state.withLock { $0.position } }
    /// What the user should know about the command; nil if it reads.
    var complaint: String? {
        state.withLock { $0.complaint ?? (rotate == nil ? nil : $0.delivery.problem) }
    }
    /// The damage at which the stream waits for the next part; nil if there is none.
    var damage: BackupStream.Damage? { state.withLock { $0.damage } }
    /// Why the command is not started again; nil if it is.
    var failure: String? { state.withLock { $0.failure } }
    /// Whether the command has ended and does not start again.
    var isOver: Bool { state.withLock { $0.isOver } }

    /// Why the command has not stored its last stream; nil if it has.
    var loss: String? { state.withLock { $0.delivery.problem } }

    /// Whether the command has ended, and has stored everything.
    var isStored: Bool { state.withLock { $0.isOver && $0.delivery.problem == nil } }

    /// Ends the stream after what the backup has now.
    func stop() { state.withLock { ($0.isStopped, $0.isSilenceTold) = (true, false) } }

    /// Begins a new stream, because the present one is of no use any more.
    ///
    /// `isLost`: the files are gone that the command has not read.
    func restart(because reason: String, isLost: Bool) {
        state.withLock { state in
            state.interruption = reason
            if isLost { (state.position, state.sent) = (nil, nil) }
        }
    }

    private var isStopped: Bool { state.withLock { $0.isStopped } }
    private var interruption: String? { state.withLock { $0.interruption } }

    private func run(givesUp: Bool) {
        var attempts = 0
        var hasWorked = false
        while !isStopped {
            // An archive without a snapshot would look like the newest backup.
            guard rotate == nil || hasSnapshot else {
                MonotonicClock.sleep(milliseconds: 100)
                continue
            }
            let begun = MonotonicClock.seconds()
            guard let problem = runOnce() else {
                (attempts, hasWorked) = (0, true)
                continue
            }
            state.withLock { $0.delivery.failed(problem) }
            guard !isStopped else {
                say(problem)
                break
            }
            if MonotonicClock.seconds() - begun > StreamRun.soundSeconds {
                (attempts, hasWorked) = (0, true)
            }
            attempts += 1
            // A command that has worked may need a network that is away for hours.
            guard !givesUp || hasWorked || attempts < StreamRun.attemptsMax else {
                state.withLock { $0.failure = problem }
                break
            }
            let pause = min(60, 1 << min(attempts - 1, 6))
            complain("\(problem). It starts again in \(pause) s, with a new stream")
            let end = MonotonicClock.seconds() + Double(pause)
            while !isStopped, MonotonicClock.seconds() < end {
                MonotonicClock.sleep(milliseconds: 50)
            }
        }
        // The backup has grown while the command stored the last stream.
        if state.withLock({ $0.isRotated }), let problem = runOnce() {
            state.withLock { $0.delivery.failed(problem) }
            say(problem)
        }
        state.withLock { $0.isOver = true }
    }

    private var hasSnapshot: Bool {
        var stream = BackupStream(path, in: POSIXFileSystem(), after: position)
        return (try? stream.next(now: StreamRun.now))?.isEmpty != true
    }

    private func complain(_ text: String) {
        state.withLock { $0.complaint = text }
        say(text)
    }

    private static var now: Int64 { WallClock.milliseconds() }

    /// Runs the command once; returns why it has ended, or nil if the backup has ended it.
    private func runOnce() -> String? {
        let former = state.withLock { state in
            (state.interruption, state.sent, state.isRotated) = (nil, nil, false)
            (state.silentSince, state.isSilenceTold) = (nil, false)
            return state.position
        }
        // The user's command can give each stream a name of its own.
        let start = HistoryText.time(StreamRun.now).prefix(19).map { $0 == ":" ? "-" : $0 }
        guard
            var program = StreamCommand(command, adding: ["AVIARY_BACKUP_START=\(String(start))"])
        else { return "the command cannot be started" }
        var stream = BackupStream(path, in: POSIXFileSystem(), after: former)
        let begun = MonotonicClock.seconds()
        while interruption == nil {
            // What the backup has when it is stopped still belongs to the stream.
            let (isLast, reach) = state.withLock { ($0.isStopped, $0.reach) }
            let bytes: [UInt8]
            do throws(StorageError) { bytes = try stream.next(now: StreamRun.now) } catch {
                _ = program.end(seconds: StreamRun.timeout)
                return "the stream has ended, because \(error.path) \(error.message)"
            }
            if let position = stream.position { note(position) }
            state.withLock { [damage = stream.damage] in $0.damage = damage }
            guard send(bytes, to: program) else { break }
            guard bytes.isEmpty else { continue }
            if program.ended() != nil { break }
            let age = MonotonicClock.seconds() - begun
            let whole = stream.damage == nil ? reach : nil
            if rotate == nil, stream.position != nil, stream.damage == nil {
                state.withLock {
                    age > StreamRun.soundSeconds
                        ? $0.delivery.stored(upTo: reach) : $0.delivery.read(upTo: reach)
                }
            }
            if isLast || Int64(age * 1000) >= duration(reaching: whole) {
                let problem = finish(&program, at: stream.position, reach: whole, isLast: isLast)
                if problem == nil, !isLast { awaitChange(after: &stream) }
                return problem
            }
            MonotonicClock.sleep(milliseconds: 250)
        }
        let reason = interruption
        // A command that hangs does not notice the end of its input either.
        let ending = program.end(seconds: silence > StreamRun.silenceMax ? 10 : StreamRun.timeout)
        return reason ?? "the command ended \(ending?.text ?? "not at all")"
    }

    /// Returns after how many milliseconds the present stream ends.
    ///
    /// The first one with the present data ends at once, and so does one after a failure: only that shows
    /// whether the command works. It lasts a second, so that the next one gets another name.
    private func duration(reaching reach: Int64?) -> Int64 {
        guard let rotate else { return .max }
        let isProven = state.withLock {
            $0.delivery.problem == nil && $0.delivery.time ?? 0 >= created
        }
        return isProven || reach ?? 0 < created ? rotate : min(rotate, 1000)
    }

    /// Waits while the stream that the command has stored is still the whole backup.
    private func awaitChange(after stream: inout BackupStream) {
        let end = MonotonicClock.seconds() + idleSeconds
        while interruption == nil, MonotonicClock.seconds() < end {
            let (isLast, reach) = state.withLock { ($0.isStopped, $0.reach) }
            guard (try? stream.next(now: StreamRun.now))?.isEmpty == true, stream.damage == nil
            else {
                return
            }
            state.withLock { state in
                state.delivery.stored(upTo: reach)
                state.isRotated = !isLast
            }
            if isLast { return }
            MonotonicClock.sleep(milliseconds: 250)
        }
    }

    /// Ends a stream; returns why the command has not stored it, or nil.
    private func finish(
        _ program: inout StreamCommand, at position: KeepRule.Position?, reach: Int64?, isLast: Bool
    ) -> String? {
        let timeout = StreamRun.timeout
        _ = send(TarHeader.end, to: program)
        let ending = isLast ? program.finish(seconds: timeout) : program.end(seconds: timeout)
        guard ending == .exited(status: 0) else {
            return "the command ended \(ending?.text ?? "not at all")"
        }
        state.withLock { state in
            state.isRotated = !isLast
            guard let position, state.interruption == nil else { return }
            state.position = position
            state.delivery.stored(upTo: reach)
        }
        return nil
    }

    /// Remembers where the stream is.
    private func note(_ position: KeepRule.Position) {
        let now = MonotonicClock.seconds()
        state.withLock { state in
            guard state.interruption == nil else { return }
            if state.position == nil { state.position = position }
            if let sent = state.sent {
                guard now - sent.time > StreamRun.storageTime else { return }
                state.position = sent.position
            }
            state.sent = (position, now)
        }
    }

    /// Writes all bytes; returns false if the command does not read any more.
    private func send(_ bytes: [UInt8], to program: borrowing StreamCommand) -> Bool {
        var rest = bytes[...]
        while !rest.isEmpty {
            guard let count = program.write(rest) else { return false }
            rest = rest.dropFirst(count)
            guard isAwaited(hasRead: count > 0) else { return false }
        }
        return true
    }

    /// For how long the command has read nothing, in seconds.
    private var silence: Double {
        let since = state.withLock { $0.silentSince }
        return since.map { MonotonicClock.seconds() - $0 } ?? 0
    }

    /// Notes whether the command reads; returns false if it has had its time.
    private func isAwaited(hasRead: Bool) -> Bool {
        let now = MonotonicClock.seconds()
        state.withLock { state in
            if hasRead {
                (state.silentSince, state.isSilenceTold, state.complaint) = (nil, false, nil)
            } else if state.silentSince == nil {
                state.silentSince = now
            }
        }
        let (isStopped, silence) = (isStopped, silence)
        guard interruption == nil, !isStopped || silence < StreamRun.timeout else { return false }
        // At its end the program waits before the eyes of the user.
        guard silence > (isStopped ? 2 : StreamRun.silenceMax) else { return true }
        let isTold = state.withLock { state in
            defer { state.isSilenceTold = true }
            return state.isSilenceTold
        }
        if !isTold {
            complain(
                isStopped
                    ? "waiting for the command, which has not read everything. Ctrl-C stops at once"
                    : "the command has read nothing for a minute. With --keep, old files wait for it "
                        + "at most a day")
        }
        return true
    }
}
