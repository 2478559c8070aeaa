import ServerCore
import Testing

/// The limit for log lines that other programs can cause.
struct RepeatedLinesTests {
    @Test func `a source gets one line in ten minutes, and the next one counts the others`() {
        var lines = RepeatedLines()
        let first = (0..<600).compactMap { lines.line("a", from: "x", now: $0 * 1000, "text") }
        #expect(first == ["text"])
        let later = [600_000, 600_001, 1_200_000, 1_800_000].map {
            lines.line("a", from: "x", now: $0, "text")
        }
        #expect(
            later == [
                "text (lines of this kind left out: 599)", nil,
                "text (lines of this kind left out: 1)", "text",
            ])
    }

    @Test func `many sources get 20 lines, and hide no other topic`() {
        var lines = RepeatedLines()
        let many = (0..<1000).compactMap { lines.line("a", from: "\($0)", now: 5, "text") }
        #expect(many.count == 20 && many.last?.contains("further lines") == true)
        let other = lines.line("b", from: "1", now: 5, "other")
        #expect(other == "other")
    }
}
