import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import ServerCore

/// Lets the launcher's doctor examine the ensemble, while pages ask for its findings.
///
/// The launcher is a program above this one: it passes its doctor in as a function. A launcher on another
/// machine examines the ensemble itself, and tells its findings.
final class Examination: Sendable {
    private static let interval = TimeAmount.seconds(30)
    /// The least time between two examinations, of which the second has a reason.
    private static let pause = TimeAmount.seconds(3)
    /// How long told findings count; a launcher tells them every 30 seconds.
    private static let toldAgeMax = TimeAmount.seconds(90)
    /// The thread for all examinations; it begins with the first one, and ends with the process.
    private static let thread: NIOThreadPool = {
        let pool = NIOThreadPool(numberOfThreads: 1)
        pool.start()
        return pool
    }()

    /// What the doctor has found.
    struct Diagnosis {
        let findings: [ConsoleFinding]
        /// When the examination began, or when its findings were told, in milliseconds since 1970.
        let time: Int64
    }

    /// What a launcher on another machine has found.
    private struct Told {
        let diagnosis: Diagnosis
        let time: NIODeadline
        /// The states of the servers when a page first asked after that.
        var states: [ServerGlance.State?]?
    }

    private struct State {
        var diagnosis: Diagnosis?
        var begunAt: NIODeadline?
        /// The states of the servers at that time.
        var states: [ServerGlance.State?] = []
        var isRunning = false
        var told: Told?
        /// Whether a page has asked for findings since a launcher last told some.
        var isWatched = false

        /// Returns the told findings; nil if they are old, or while a server has another state than then.
        mutating func told(_ states: [ServerGlance.State?], _ now: NIODeadline) -> Diagnosis? {
            guard let told, now - told.time < toldAgeMax, told.states ?? states == states else {
                return nil
            }
            self.told?.states = states
            return told.diagnosis
        }
    }

    private let examine: @Sendable () -> [ConsoleFinding]?
    private let state = NIOLockedValueBox(State())

    init(_ examine: @escaping @Sendable () -> [ConsoleFinding]?) { self.examine = examine }

    /// Keeps what a launcher on another machine has found.
    ///
    /// Returns whether a page has asked for findings since the last call.
    @discardableResult
    func tell(_ findings: [ConsoleFinding], at now: NIODeadline = .now()) -> Bool {
        let diagnosis = Diagnosis(findings: findings, time: Clock.now().wallMilliseconds)
        return state.withLockedValue { state in
            defer { state.isWatched = false }
            state.told = Told(diagnosis: diagnosis, time: now)
            return state.isWatched
        }
    }

    /// Returns the latest findings, and begins another examination if they are old, or if a server has
    /// stopped or started since.
    ///
    /// Nil before the end of the first examination. If no launcher of this machine has started this server,
    /// the findings are those that another launcher has told, or nil.
    func diagnosis(_ states: [ServerGlance.State?], at now: NIODeadline = .now()) -> Diagnosis? {
        let (diagnosis, isDue) = state.withLockedValue { state in
            state.isWatched = true
            let interval = state.states == states ? Examination.interval : Examination.pause
            let isRecent = state.begunAt.map { now - $0 < interval } ?? false
            let isDue = !state.isRunning && !isRecent
            if isDue {
                state.isRunning = true
                state.begunAt = now
                state.states = states
            }
            return (state.diagnosis ?? state.told(states, now), isDue)
        }
        if isDue {
            Examination.thread.submit { [self] _ in
                let time = Clock.now().wallMilliseconds
                let found = examine().map { Diagnosis(findings: $0, time: time) }
                state.withLockedValue { state in
                    state.diagnosis = found
                    state.isRunning = false
                }
            }
        }
        return diagnosis
    }
}
