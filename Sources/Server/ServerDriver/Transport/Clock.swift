import ServerCore
import SystemCalls

/// The two clocks of this machine.
enum Clock {
    /// Returns the current time of both clocks.
    static func now() -> Moment {
        Moment(
            monotonicMilliseconds: MonotonicClock.milliseconds(),
            wallMilliseconds: WallClock.milliseconds())
    }
}
