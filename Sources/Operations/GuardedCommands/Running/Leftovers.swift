import Messages
import ServerHosts
import SystemCalls

/// Ends what is left of a command if its guard was killed, or could not end everything.
///
/// On Linux, this process is the parent of all that a guard leaves. Elsewhere, only the group of the guard
/// tells what belongs to the command.
struct Leftovers {
    /// Processes that were there before the command, and have nothing to do with it.
    private let strangers: Set<Int32>

    /// How often this tries to kill everything, 5 ms apart, before it believes that the system forbids it.
    private static let attemptsMax = 500

    /// Call this before the guard starts.
    init() {
        _ = OwnProcess.adoptOrphans()
        strangers = Set(Descendants.running)
    }

    /// Whether this process has children that the system does not show.
    ///
    /// `/proc` can hide the processes of other users.
    private var hasHiddenChildren: Bool { strangers.isEmpty && OwnProcess.hasChildren }

    /// Kills all processes that a guard has left, and returns true when none is left.
    ///
    /// The system does not let us kill the processes of other users. This waits for their end too while
    /// `isHeld` returns true, so that the lock stays with them.
    func end(of group: Int32, while isHeld: () -> Bool, note: (Message) -> Void) -> Bool {
        var (emptyCount, attempts) = (0, 0)
        while true {
            ProcessEnding.reap()
            let left = Descendants.left(by: group, except: strangers)
            emptyCount = left.isEmpty && !hasHiddenChildren ? emptyCount + 1 : 0
            // One search can miss a process that has just been started by one that has just ended.
            if emptyCount == 2 { return true }
            for pid in left { try? Signal.kill.send(to: pid) }
            attempts += 1
            if attempts == Leftovers.attemptsMax, isHeld() {
                let all = left.isEmpty ? "hidden" : left.map { "\($0)" }.joined(separator: ", ")
                note(
                    "aviary: the lock stays taken until these processes exit, which cannot be killed: \(all)"
                )
            }
            if attempts >= Leftovers.attemptsMax, !isHeld() { return false }
            MonotonicClock.sleep(milliseconds: attempts < Leftovers.attemptsMax ? 5 : 100)
        }
    }
}
