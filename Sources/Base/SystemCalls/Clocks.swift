#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The clock that never goes back, for limits and measurements.
package enum MonotonicClock {
    /// Returns the time in seconds.
    package static func seconds() -> Double {
        var time = timespec()
        unsafe clock_gettime(CLOCK_MONOTONIC, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    /// Waits for this many milliseconds.
    package static func sleep(milliseconds: Int) { usleep(UInt32(milliseconds) * 1000) }
}

/// The time of day, which can jump.
package enum WallClock {
    /// Returns the seconds since 1970.
    package static func seconds() -> Double {
        var time = timespec()
        unsafe clock_gettime(CLOCK_REALTIME, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }
}

/// The attempts of a loop that asks something until a time is over, with a pause before each but the first.
///
/// The time counts, and not the number of attempts: a server that accepts a connection and never answers
/// takes a second for each.
package struct Attempts: Sequence, IteratorProtocol {
    private let end: Double
    private let pause: Int
    private var isFirst = true

    package init(seconds: Double, pause milliseconds: Int) {
        end = MonotonicClock.seconds() + seconds
        pause = milliseconds
    }

    package mutating func next() -> Void? {
        if isFirst {
            isFirst = false
            return ()
        }
        guard MonotonicClock.seconds() < end else { return nil }
        MonotonicClock.sleep(milliseconds: pause)
        return ()
    }
}
