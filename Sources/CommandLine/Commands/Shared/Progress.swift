import Formats
import SystemCalls

/// A progress line on standard error, for work that takes longer than half a second.
///
/// It shows the awaited event and the time since the start. A terminal shows the line in place. A
/// file gets a new line when the text changes, or every five seconds.
struct Progress {
    private static let silentSeconds = 0.5

    private let begun: Double
    private let isTerminal = Descriptor.isTerminal(Descriptor.standardError)
    private var shownAt = 0.0
    private var shown = ""

    /// Starts the progress of work that began at `begun` on the monotonic clock.
    init(since begun: Double = MonotonicClock.seconds()) { self.begun = begun }

    /// Shows the awaited event, if an update is due.
    ///
    /// A new detail alone is no reason for a new line in a file.
    mutating func update(_ what: String, detail: String = "") {
        let now = MonotonicClock.seconds()
        guard now - begun >= Progress.silentSeconds else { return }
        let isDue = isTerminal ? now - shownAt >= 0.1 : now - shownAt >= 5 || what != shown
        guard isDue else { return }
        shownAt = now
        shown = what
        let tenths = Int((now - begun) * 10)
        let line = "\(what)\(detail), \(tenths / 10).\(tenths % 10) s"
        if isTerminal {
            Program.noteWithoutNewline("\r\(PlainText.line(line))\u{1b}[K")
        } else {
            Program.noteWithoutNewline(line + "\n")
        }
    }

    /// Removes the line from the terminal.
    mutating func finish() {
        // A file keeps its lines, and the next one is due later.
        guard isTerminal, !shown.isEmpty else { return }
        Program.noteWithoutNewline("\r\u{1b}[K")
        shown = ""
    }
}
