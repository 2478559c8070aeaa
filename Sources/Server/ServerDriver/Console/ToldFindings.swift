package import Formats

/// The findings of a doctor on another machine, on their way to a server.
///
/// A server in a container, or on a host that the launcher reaches by ssh, cannot examine its ensemble.
package struct ToldFindings: Equatable {
    /// The kind of data that has them.
    static let kind = "/data/findings"
    /// The address that takes them from an administrator.
    package static let path = ConsoleResponder.path + kind
    /// The field of the answer that says whether a page has shown the former findings.
    package static let watchedField = "isWatched"

    /// The most findings that a server keeps.
    private static let countMax = 100
    /// The most bytes of a text.
    private static let textSizeMax = 1000

    let findings: [ConsoleFinding]

    /// Takes the first findings, which are the worst.
    package init(_ findings: [ConsoleFinding]) {
        self.findings = Array(findings.prefix(ToldFindings.countMax))
    }

    /// Reads them; nil if the value has another form.
    init?(_ value: JSONValue) {
        guard case .list(let list)? = value["findings"] else { return nil }
        var findings: [ConsoleFinding] = []
        for each in list.prefix(ToldFindings.countMax) {
            guard let code = each["code"]?.string, let text = each["text"]?.string else {
                return nil
            }
            // A part of a command would be another command.
            let remedy = each["remedy"]?.string.flatMap {
                $0.utf8.count > ToldFindings.textSizeMax ? nil : $0
            }
            findings.append(
                ConsoleFinding(
                    code: ToldFindings.short(code), isError: each["severity"]?.string == "error",
                    server: each["server"]?.integer, text: ToldFindings.short(text), remedy: remedy)
            )
        }
        self.findings = findings
    }

    private static func short(_ text: String) -> String {
        guard text.utf8.count > textSizeMax else { return text }
        return String(decoding: text.utf8.prefix(textSizeMax), as: UTF8.self) + "…"
    }

    /// The body of the request.
    package var json: JSONValue {
        .fields(["findings": .list(findings.map(\.json))])
    }
}

extension ConsoleResponder {
    /// Answers `/data/findings`.
    func hear(_ request: HTTPRequest, _ caller: Caller) throws(ConsoleRefusal) -> JSONValue {
        guard caller.isAdministrator else {
            throw ConsoleRefusal(403, "Only an administrator may tell what the doctor has found.")
        }
        guard let told = request.json.flatMap({ ToldFindings($0) }) else {
            throw ConsoleRefusal(400, "Findings are JSON, each with a code and a text.")
        }
        let isWatched = examination.tell(told.findings)
        return .object([JSONValue.Field(ToldFindings.watchedField, .bool(isWatched))])
    }
}
