// Files as people save them, and the messages for files that are not specs.

import AviaryRecords
import Testing

@testable import EnsembleDoctor
@testable import Specs

private func parse(_ text: String) -> (spec: EnsembleSpec?, problems: [SpecProblem]) {
    SpecParser.parse(text, file: "a.yaml", defaultName: "a")
}

@Test func `a byte-order mark does not hide the first key, and every kind of line end works`() {
    #expect(parse("\u{FEFF}servers: 3\r\nensemble: b\r\n").spec?.name == "b")
    let problem = parse("\u{FEFF}servrs: 3\rservers: 3\r").problems.first
    let shown = problem?.rendered(file: "a.yaml", source: "\u{FEFF}servrs: 3\rservers: 3\r")
    #expect(shown?.hasSuffix("\nservrs: 3\n^") == true)
}

@Test(arguments: [
    ("", "The file is empty. The shortest spec is: servers: 3"),
    ("# only a comment\n", "The file is empty. The shortest spec is: servers: 3"),
    (
        "# made by hand\ntickTime=2000\ndataDir=/data\n",
        "This is a zoo.cfg. Make a spec of it: aviary import a.yaml"
    ),
    ("s\0e\0r\0", "The file is not UTF-8. Save it as UTF-8"),
    ("servers: [1, 2, 3]\n", "Write each server as {id: 1}, or only: servers: 3"),
    ("3\n", "A spec has keys with values. The shortest is: servers: 3"),
    (
        "ensemble: a\nconfig:\n  tickTime:\u{A0}2000\n  initLimit: 5\nservers: 3\n",
        "Column 12 is a no-break space, as copied from a web page. Type a normal space"
    ),
    ("servers:\n\t- id: 1\n", "This line begins with a tab. Indent it with spaces"),
    (
        "```yaml\nservers: 3\n```\n",
        "This line belongs to the page that the text was copied from. Remove it"
    ),
    (
        "servers:\u{A0}3\n",
        "Column 9 is a no-break space, as copied from a web page. Type a normal space"
    ),
    (
        "servers:\n  -\u{A0}id: 1\n",
        "Column 4 is a no-break space, as copied from a web page. Type a normal space"
    ),
])
func `the first message names the cause and the correction`(text: String, message: String) {
    let (spec, problems) = parse(text)
    #expect(spec == nil)
    #expect(problems.first?.message == message)
}

@Test func `a no-break space in a comment or in quotes is accepted`() {
    let text = "ensemble: a # not\u{A0}here\nservers:\n  - {id: 1, dataDir: '/a\u{A0}b'}\n"
    #expect(parse(text).spec?.servers.first?.dataDir == "/a\u{A0}b")
}

@Test func `ids start at 0, and no two share their lowest byte`() throws {
    let spec = try #require(parse("servers:\n  - id: 0\n  - id: 300\n  - id: 1000\n").spec)
    #expect(spec.servers.map(\.id) == [0, 300, 1000])
    #expect(try spec.membership().members.map(\.id.rawValue) == [0, 300, 1000])
    let equal = parse("servers:\n  - id: 1\n  - id: 257\n  - id: 3\n").problems
    #expect(equal.first?.line == 3)
    #expect(equal.first?.message.contains("differ by a multiple of 256") == true)
    let types = parse("config: {extendedTypesEnabled: true}\nservers:\n  - id: 300\n").problems
    #expect(types.first?.message.contains("254") == true)
    #expect(parse("servers:\n  - id: -1\n").problems.first?.message.contains("0 or more") == true)
}

@Test func `the date of an HTTP response is read to the second`() {
    #expect(ServerClock.date(in: "Sun, 06 Nov 1994 08:49:37 GMT") == 784_111_777)
    #expect(ServerClock.date(in: "today") == nil)
    #expect(ServerClock.date(in: "") == nil)
}
