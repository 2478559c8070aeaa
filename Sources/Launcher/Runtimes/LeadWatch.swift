// Notes the moment from which one of Aviary's servers leads.

internal import ServerProbes
internal import Synchronization
import SystemCalls

/// Asks the servers until one of Aviary's leads, or until `end`.
///
/// The applier cannot do this, because it waits while a server is replaced, and that is when the leader
/// changes.
final class LeadWatch: Sendable {
    /// The time between two questions at first, and later: an operator may need hours.
    private static let pauses = (first: 50, later: 1000)
    private static let firstCount = 1200
    private let thread = OwnThread("lead watch")
    private let isOver = Mutex(false)

    /// Begins to watch the servers at these client addresses.
    init(_ places: [ProbeAddress], _ note: @escaping @Sendable () -> Void) {
        thread.run { [self] in
            var count = 0
            while !isOver.withLock({ $0 }) {
                let isLed = ProbeAddress.summaries(places).contains {
                    $0.mode == "leader" && $0.product == .aviary
                }
                if isLed { return note() }
                count += 1
                let isFirst = count < LeadWatch.firstCount
                MonotonicClock.sleep(
                    milliseconds: isFirst ? LeadWatch.pauses.first : LeadWatch.pauses.later)
            }
        }
    }

    /// Stops watching.
    func end() { isOver.withLock { $0 = true } }
}
