// What `aviary backup --keep` accepts: a wrong guess would delete history.

import Testing

@testable import Commands

/// Returns what the program answers to `aviary backup /b --keep` with this time; nil if it accepts it.
private func complaint(about time: String) -> String? {
    do { _ = try AviaryCommand.parseAsRoot(["backup", "/b", "--keep", time]) } catch {
        return AviaryCommand.message(for: error)
    }
    return nil
}

@Test(arguments: [
    ("7", "7d for days, or 7s for seconds"), ("604800", "604800s or 7d"), ("7200", "7200s or 2h"),
    ("1000000", ": 1000000s for seconds"), ("0", "12h or 7d"), ("0.5s", "12h or 7d"),
    ("week", "12h or 7d"), ("", "12h or 7d"),
])
func `a time to keep needs a unit, and the answer names one`(time: String, named: String) {
    let answer = complaint(about: time)
    #expect(answer?.contains("--keep") == true && answer?.contains(named) == true)
}

@Test func `a time to keep with a unit is accepted`() throws {
    for time in ["12h", "7d", "604800s", "90 min"] { #expect(complaint(about: time) == nil) }
    #expect(try KeepTime("7d").milliseconds == 604_800_000)
}

@Test func `other times are still seconds without a unit`() {
    #expect(TimeSpan(argument: "10") == TimeSpan(argument: "10s"))
}
