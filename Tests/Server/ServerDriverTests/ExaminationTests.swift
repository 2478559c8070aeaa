import Formats
import NIOCore
import ServerCore
import ServerProbes
import SystemCalls
import Testing

@testable import ServerDriver

/// Where the console has the doctor's findings from.
struct ExaminationTests {
    @Test func aLauncherLearnsWhetherAPageIsOpen() {
        let examination = Examination { nil }
        #expect(!examination.tell([]))
        _ = examination.diagnosis([])
        #expect(examination.tell([]))
        #expect(!examination.tell([]))
    }

    private let finding = ConsoleFinding(
        code: "server-down", isError: true, server: 2, text: "server 2 \"does\" not run",
        remedy: "aviary start 2")
    private let general = ConsoleFinding(code: "a", isError: false, server: nil, text: "b")

    @Test func `told findings count for 90 seconds, while the servers have the same states`() {
        let examination = Examination { nil }
        let begin = NIODeadline.now()
        func findings(_ seconds: Int64, _ states: ServerGlance.State...) -> [ConsoleFinding]? {
            examination.diagnosis(states, at: begin + .seconds(seconds))?.findings
        }
        #expect(findings(0, .leader, .follower) == nil)
        examination.tell([finding], at: begin)
        #expect(findings(1, .leader, .unreachable) == [finding])
        #expect(findings(2, .leader, .follower) == nil)
        #expect(findings(89, .leader, .unreachable) == [finding])
        #expect(findings(90, .leader, .unreachable) == nil)
        examination.tell([], at: begin + .seconds(91))
        #expect(findings(92, .leader, .follower) == [])
    }

    @Test func `a server that can examine its ensemble ignores what it is told`() {
        let examination = Examination { [general] }
        examination.tell([finding])
        let end = MonotonicClock.seconds() + 60
        while examination.diagnosis([])?.findings != [general], MonotonicClock.seconds() < end {
            MonotonicClock.sleep(milliseconds: 5)
        }
        examination.tell([finding])
        #expect(examination.diagnosis([])?.findings == [general])
    }

    @Test func `findings survive the way to another machine`() throws {
        let told = ToldFindings([finding, general])
        #expect(ToldFindings(try #require(JSONValue(parsing: told.json.text))) == told)
        for text in ["{}", #"{"findings": {}}"#, #"{"findings": [{"code": "a"}]}"#, "[]"] {
            #expect(ToldFindings(try #require(JSONValue(parsing: text))) == nil, "\(text)")
        }
    }

    @Test func `a server keeps few findings, with short texts and whole commands`() throws {
        var long = finding
        long.text = String(repeating: "ä", count: 5000)
        long.remedy = long.text
        let list = [JSONValue](repeating: long.json, count: 101)
        let told = try #require(ToldFindings(.object([JSONValue.Field("findings", .list(list))])))
        #expect(told.findings.count == 100)
        #expect(told.findings[0].text == String(repeating: "ä", count: 500) + "…")
        #expect(told.findings[0].remedy == nil)
    }
}
