import EnsemblePlan
import Formats
import ServerCore
import Testing

@testable import Commands
@testable import Ensembles

struct UsageTableTests {
    /// Returns the answer of a server with these rows.
    private func answer(
        _ rows: [(key: String, partner: String, figures: String)], total: String
    ) throws -> JSONValue {
        let texts = rows.map { row in
            "{\"key\": \(JSONValue.string(row.key).text), \"partner\": "
                + "\(JSONValue.string(row.partner).text), \(row.figures)}"
        }
        return try #require(
            JSONValue(
                parsing: "{\"rows\": [\(texts.joined(separator: ","))], \"total\": {\(total)}}"))
    }

    @Test func `a writer counts as one client on the servers that know only its session`() throws {
        let own = try answer(
            [("10.0.0.7", "setData /a", "\"notifications_per_second\": 300.0")],
            total: "\"notifications_per_second\": 300.0")
        let others = try answer(
            [("session 0x1", "setData /a", "\"notifications_per_second\": 400")],
            total: "\"notifications_per_second\": 400")
        let usage = EnsembleUsage(
            named: "local", by: .client, [own, others, others],
            addresses: ["session 0x1": "10.0.0.7"])
        #expect(usage.report.rows.map(\.key) == ["10.0.0.7"])
        #expect(usage.report.rows.first?.usage[.notifications] == 1100)
        #expect(usage.report.rows.first?.share == 1)
    }

    @Test func `the table has the heaviest client first, and what is missing below`() throws {
        let figures =
            "\"requests_per_second\": 12.3, \"bytes_sent_per_second\": 5300000.0, \"time_share\": 0.41"
        let small = "\"requests_per_second\": 9.0, \"bytes_sent_per_second\": 700.0"
        let answer = try answer(
            [("10.0.0.8", "ping", small), ("10.0.0.7", "getChildren /many", figures)],
            total:
                "\"requests_per_second\": 1000.0, \"bytes_sent_per_second\": 6000000.0, "
                + "\"time_share\": 0.5")
        let usage = EnsembleUsage(
            named: "local", by: .client, [answer],
            silent: [EnsembleUsage.Silence(server: 2, reason: "it does not run")])
        #expect(
            UsageTable(usage).text(width: nil) == """
                CLIENT    SHARE          REQ/S  IN/S  OUT/S  TIME  NOTIFIED/S  CONNECTS/S  MAINLY
                10.0.0.7  88% bytes out     12     0   5.3M   41%           0           0  getChildren /many
                10.0.0.8  1% requests        9     0    700    0%           0           0  ping

                server 2 is not included: it does not run
                """)
        let narrow = UsageTable(usage).text(width: 50).split(separator: "\n")
        #expect(narrow.prefix(3).allSatisfy { $0.count <= 50 })
    }

    @Test func `users with a share of 0 % are left out beside heavy ones only`() throws {
        let total = "\"requests_per_second\": 1000.0"
        func text(_ first: Double) throws -> String {
            let rows = [first, 3].enumerated().map {
                ("10.0.0.\($0.offset)", "ping", "\"requests_per_second\": \($0.element)")
            }
            return UsageTable(
                EnsembleUsage(named: "local", by: .client, [try answer(rows, total: total)])
            ).text(width: nil)
        }
        #expect(try !text(900).contains("10.0.0.1"))
        #expect(try text(4).contains("10.0.0.1"))
    }

    @Test func `a path that many clients read names none of them`() throws {
        let rows = JSONValue(
            parsing: """
                {"rows": [{"key": "/a", "partner": null, "requests_per_second": 900.0}],
                 "total": {"requests_per_second": 900.0}}
                """)
        let usage = EnsembleUsage(named: "local", by: .path, [try #require(rows)])
        #expect(UsageTable(usage).text(width: nil).contains("several clients"))
    }

    @Test func `nothing that a client has sent reaches the terminal as it is`() throws {
        let path = "/a\u{1b}]0;x\u{7}\u{9b}2J\r\n\u{202e}"
        let answer = try answer(
            [(path, "10.0.0.7", "\"requests_per_second\": 1e999")],
            total: "\"requests_per_second\": -5.0")
        let usage = EnsembleUsage(
            named: "local", by: .path, [answer],
            silent: [EnsembleUsage.Silence(server: 1, reason: "\u{1b}[2J")])
        let text = UsageTable(usage).text(width: nil)
        #expect(text.contains("/a\\u{1b}]0;x\\u{7}\\u{9b}2J\\u{d}\\n\\u{202e}"))
        let kinds = text.unicodeScalars.filter { $0 != "\n" }.map(\.properties.generalCategory)
        #expect(!kinds.contains(.control) && !kinds.contains(.format))
    }

    @Test(
        arguments: [
            (0, "0"), (0.04, "0"), (0.25, "0.3"), (3, "3"), (9.96, "10"), (999.4, "999"),
            (999.6, "1k"), (1_500_000, "1.5M"), (2e12, "2000G"),
        ] as [(Double, String)])
    func `bytes have a unit`(_ bytes: Double, _ text: String) {
        #expect(UsageTable.bytes(bytes) == text)
    }

    @Test func `a long path loses its middle`() {
        #expect(UsageTable.shortened("/services/orders/a", to: 9) == "/ser…rs/a")
        #expect(UsageTable.shortened("/a", to: 9) == "/a")
    }
}
