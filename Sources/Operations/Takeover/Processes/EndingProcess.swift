// Ends the process of a server, and tells when it has ended. Only then may another server use its data:
// Apache's server takes no lock on them.

import Messages
internal import Storage
import SystemCalls

/// A process that must end before another server starts.
struct EndingProcess {
    let pid: Int32
    /// When it began; nil if it had ended before.
    ///
    /// Another process can get its number later.
    private let beginning: Int?

    init(_ pid: Int32) {
        self.pid = pid
        beginning = EndingProcess.beginning(of: pid)
    }

    /// Whether it still runs.
    var isRunning: Bool { beginning != nil && EndingProcess.beginning(of: pid) == beginning }

    private static func beginning(of pid: Int32) -> Int? {
        ProcessLine(of: pid).flatMap { $0.hasEnded ? nil : $0.beginning }
    }

    /// Ends it, if it still runs, and returns when it has ended.
    func end() throws(LauncherError) {
        guard isRunning else { return }
        do { try Signal.terminate.send(to: pid) } catch {
            guard error == .noProcess else {
                throw LauncherError("its process \(pid) cannot be stopped: \(error)")
            }
        }
        for count in 0..<1500 {
            guard isRunning else { return }
            if count == 1000 { try? Signal.kill.send(to: pid) }
            MonotonicClock.sleep(milliseconds: 10)
        }
        throw LauncherError("its process \(pid) does not exit")
    }
}
