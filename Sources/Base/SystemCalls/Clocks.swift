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
        secondsOf(CLOCK_MONOTONIC)
    }

    /// Waits for this many milliseconds.
    package static func sleep(milliseconds: Int) { usleep(UInt32(milliseconds) * 1000) }

    /// Returns the time in whole milliseconds.
    package static func milliseconds() -> Int64 { reading(of: CLOCK_MONOTONIC) }
}

/// The time of day, which can jump.
package enum WallClock {
    /// Returns the seconds since 1970.
    package static func seconds() -> Double {
        secondsOf(CLOCK_REALTIME)
    }

    /// The time of day in this machine's time zone, such as `06:17:05`.
    package static var localTime: String {
        localText(seconds: Int(seconds()), format: "%H:%M:%S") ?? ""
    }

    /// Returns the whole milliseconds since 1970.
    package static func milliseconds() -> Int64 { reading(of: CLOCK_REALTIME) }

    /// Returns a time in the zone of this machine, in a format of `strftime`; nil if it has none.
    package static func localText(seconds: Int, format: String) -> String? {
        var seconds = time_t(seconds)
        var fields = unsafe tm()
        var buffer = [CChar](repeating: 0, count: 64)
        guard unsafe localtime_r(&seconds, &fields) != nil else { return nil }
        return unsafe strftime(&buffer, buffer.count, format, &fields) > 0 ? text(buffer) : nil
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

private func reading(of clock: clockid_t) -> Int64 {
    var time = timespec()
    unsafe clock_gettime(clock, &time)
    return Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000
}

/// The clock that also counts while the machine sleeps, and is the same in all processes.
package enum BootClock {
    package static var seconds: Double {
        #if canImport(Darwin)
            secondsOf(CLOCK_MONOTONIC)
        #else
            secondsOf(CLOCK_BOOTTIME)
        #endif
    }
}

private func secondsOf(_ clock: clockid_t) -> Double {
    var time = timespec()
    unsafe clock_gettime(clock, &time)
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
}
