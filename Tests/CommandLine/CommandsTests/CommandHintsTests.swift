import Messages
import Testing

@testable import Commands

private let samples: [(Message, String)] = [
    ("'\(run: .plan)' shows what is left", "'aviary plan -e b' shows what is left"),
    ("\(run: .status), and \(run: .logs, 1)", "aviary status -e b, and aviary logs -e b 1"),
    ("\(run: .up, "--ensemble", "c")", "aviary up --ensemble c"),
    ("\(run: .leaderMove, 2)", "aviary leader move -e b 2"),
    ("\(run: .apply, "/x/spec.yaml")", "aviary apply /x/spec.yaml"),
    ("\(run: .apply, "SPEC")", "aviary apply SPEC"),
    ("\(run: .ls)", "aviary ls"),
    ("a znode with the data 'aviary plan'", "a znode with the data 'aviary plan'"),
    ("failed: \(LauncherError("Type: \(run: .down)"))", "failed: Type: aviary down -e b"),
]

@Test(arguments: samples)
func `remedies name another ensemble than the current one`(message: Message, text: String) {
    #expect(CommandHints.text(message, naming: "b") == text)
}
