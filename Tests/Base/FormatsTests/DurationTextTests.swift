import Formats
import Testing

@Test(
    arguments: [
        ("90", 90_000), ("1.1", 1100), ("1e3", 1_000_000), ("0", 0), ("500ms", 500),
        ("0.4 s", 400), ("1m30s", 90_000), ("1d12h", 129_600_000), ("1w", 604_800_000),
        ("2 h 5 min", 7_500_000), ("10 minutes", 600_000), ("0.1ms", 1),
    ] as [(String, Int64)])
func `durations are read as people type them`(text: String, milliseconds: Int64) {
    #expect(DurationText.milliseconds(text, bareUnit: 1000) == milliseconds)
}

@Test(arguments: ["", "s", "-1", "-1s", "nan", "inf", "1m30", "30s1m", "1M", "1y", "1e10", "1..s"])
func `other texts are no duration`(text: String) {
    #expect(DurationText.milliseconds(text, bareUnit: 1000) == nil)
}
