/// What a barrier promises: no client passes while it is closed.
///
/// A change takes effect at an unknown moment between its beginning and its end. All times are in
/// milliseconds.
final class GatePromises {
    enum Kind { case close, open }

    private struct Attempt {
        var kind: Kind
        var start: Int64
        /// When the guest knew the result; `.max` before that.
        var end = Int64.max
        var isCertain = false
    }

    private var attempts: [Attempt] = []
    private var openedCount = 0

    /// Records the beginning of a change, and returns its number.
    func begins(_ kind: Kind, _ now: Int64) -> Int {
        attempts.append(Attempt(kind: kind, start: now))
        return attempts.count - 1
    }

    /// Records the end of a change; nothing of it happens later.
    func ended(_ number: Int, isCertain: Bool, _ now: Int64) {
        attempts[number].end = now
        attempts[number].isCertain = isCertain
    }

    /// A guest has learned that its change has opened the gate.
    func opened() { openedCount += 1 }

    /// Whether a change of this kind has certainly taken effect by `time`, and none of the other kind
    /// can have followed.
    func isCertain(_ kind: Kind, at time: Int64) -> Bool {
        let others = attempts.filter { $0.kind != kind }.map(\.end).max() ?? .min
        return attempts.contains {
            $0.kind == kind && $0.isCertain && $0.end <= time && $0.start > others
        }
    }

    var isCertainlyOpen: Bool { isCertain(.open, at: .max - 1) }

    /// A guest has passed the gate at which it began to wait at `start`.
    func passed(_ guest: Int, from start: Int64, _ fail: RecipePromises.Fail) {
        if isCertain(.close, at: start) {
            fail("guest \(guest) passes the gate, which was closed before \(start) ms")
        }
    }

    /// Checks the gate when all guests have ended their work.
    func checkEnd(isClosed: Bool, _ fail: RecipePromises.Fail) {
        if isClosed, isCertainlyOpen { fail("the gate is closed after it was opened") }
        if !isClosed, isCertain(.close, at: .max - 1) {
            fail("the gate is open after it was closed")
        }
        let closings = attempts.count { $0.kind == .close }
        if openedCount > closings {
            fail("\(openedCount) guests have opened a gate that was closed \(closings) times")
        }
    }
}
