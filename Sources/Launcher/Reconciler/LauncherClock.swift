/// The time of a reconciler or a supervisor, which a test replaces.
package protocol LauncherClock {
    /// Seconds on a clock that never goes back.
    var now: Double { get }

    func sleep(milliseconds: Int) async
}
