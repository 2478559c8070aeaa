import Testing

@testable import Commands

/// In a message about an ensemble that is not the current one, every command names the ensemble.
@Test(arguments: [
    ("'aviary plan' shows what is left", "'aviary plan -e b' shows what is left"),
    ("Type: aviary status, and aviary logs 1", "Type: aviary status -e b, and aviary logs -e b 1"),
    ("Start it: aviary up --ensemble b", "Start it: aviary up --ensemble b"),
    ("aviary leader move 2", "aviary leader move -e b 2"),
    ("To continue: aviary apply.", "To continue: aviary apply -e b."),
    (
        "aviary apply /x/spec.yaml. Or: aviary apply SPEC",
        "aviary apply /x/spec.yaml. Or: aviary apply SPEC"
    ),
    ("aviary starts it again in 1 s; aviary ls", "aviary starts it again in 1 s; aviary ls"),
    ("/opt/aviary plan and xaviary plan", "/opt/aviary plan and xaviary plan"),
    ("nothing of ours", "nothing of ours"),
])
func `commands in messages name another ensemble than the current one`(text: String, named: String)
{
    #expect(CommandHints.named(text, "b") == named)
}
