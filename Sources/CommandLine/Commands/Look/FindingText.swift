import ArgumentParser
import EnsembleDoctor
import Formats
import Messages

/// The text that shows findings to people.
struct FindingText {
    private let findings: [Finding]

    /// The number of warnings that were already shown while the spec was read.
    private let shownBefore: Int

    init(_ findings: [Finding], shownBefore: Int = 0) {
        self.findings = findings
        self.shownBefore = shownBefore
    }

    /// Shows the findings; the command fails if one of them is an error.
    func show(_ output: OutputOptions) throws {
        // Programs take an empty list as a sign of health, so hints are only for people.
        output.show(
            .list(findings.filter { $0.severity != .hint }.map(\.json)), Program.wrapped(text))
        if findings.contains(where: { $0.severity == .error }) {
            throw ExitCode(ExitStatus.failed.rawValue)
        }
    }

    /// The findings with their remedies, and a final line that counts them.
    ///
    /// Findings with the same remedy stand together, and the remedy follows once.
    var text: String {
        let errors = findings.count { $0.severity == .error }
        let warnings = findings.count { $0.severity == .warning } + shownBefore
        var lines: [String] = []
        var shown: Set<Message> = []
        for remedy in findings.map(\.remedy) where shown.insert(remedy).inserted {
            lines += findings.filter { $0.remedy == remedy }.map { mark($0.severity) + $0.text }
            lines.append("         \(remedy.plainText)")
        }
        guard findings.contains(where: { $0.severity != .hint }) else {
            let isCalm = !findings.contains { $0.code == Finding.incidentCode }
            let verdict = isCalm ? "nothing is wrong" : "no server reports a fault now"
            let end = shownBefore == 0 ? verdict : "\(shownBefore.counted("warning")), no error"
            return (lines + [end]).joined(separator: "\n")
        }
        let mendable = findings.count { $0.repair != nil }
        let hint: Message = mendable > 0 ? "; '\(run: .doctor, "--fix")' repairs \(mendable)" : ""
        lines.append("\(errors.counted("error")), \(warnings.counted("warning"))" + hint.plainText)
        return lines.joined(separator: "\n")
    }

    private func mark(_ severity: Finding.Severity) -> String {
        guard severity != .hint else { return "hint     " }
        let word = severity == .error ? "error    " : "warning  "
        guard Program.isColoured else { return word }
        return "\u{1b}[\(severity == .error ? 31 : 33)m\(word)\u{1b}[0m"
    }
}
