// Seeded texts that are awkward in some language come back unchanged from that language's reader.

import AviaryRecords
import Configuration
import Formats
import SystemCalls
import Testing

@testable import ServerHosts

struct EscapingTests {
    private let texts: [String] = {
        let pieces =
            "'\"\\$`%!#&;|<>(){}[]*?~=,: \t\n\r\u{1}\u{1b}\u{7f}\u{85}\u{202e}\u{301}\u{200d}\u{600}é😀a7-"
            .unicodeScalars.map { String($0) } + [
                "'\u{301}", "\"\u{301}", "\\\u{301}", "$(echo x)",
            ]
        var random = SeededGenerator(seed: 116)
        return (0..<400).map { _ in
            (0...random.below(8)).map { _ in pieces[random.below(pieces.count)] }.joined()
        }
    }()

    /// Returns a command that prints the texts, each with a `Z` behind it.
    private func printing(_ texts: [String]) -> String {
        "printf %sZ " + texts.map(ShellWord.quoted).joined(separator: " ")
    }

    private func expect(_ texts: [String], from words: [String]) {
        let printed = Command.run(words).output.utf8.split(separator: UInt8(ascii: "Z"))
        #expect(printed.map { Array($0) } == texts.map { Array($0.utf8) }, "\(words[0])")
    }

    @Test(arguments: ["sh", "bash"]) func `a shell reads advice as a message shows it`(
        shell: String
    ) {
        expect(texts, from: [shell, "-c", PlainText.lines(printing(texts))])
    }

    @Test func `a login shell passes a command on to sh`() {
        let lines = texts.filter { !$0.utf8.contains(10) }
        for shell in ["sh", "bash", "zsh", "fish", "tcsh"]
        where Command.run([shell, "-c", "true"]).code == 0 {
            expect(lines, from: [shell, "-c", HostProgram.shell(printing(lines))])
        }
    }

    @Test func `options of Java come back from their variable`() {
        let read = JavaWords.inVariable(JavaWords.variable(of: texts))
        #expect(read.map { Array($0.utf8) } == texts.map { Array($0.utf8) })
    }

    @Test func `no text ends or continues a line of a unit`() {
        for text in texts {
            for written in [SystemdText.argument(text), SystemdText.unquoted(text)] {
                #expect(
                    PlainText.line(written) == written && written.utf8.last != UInt8(ascii: "\\"))
            }
        }
    }

    @Test func `a mount has its fields, whatever the path is`() {
        let mount = DockerHost.mount("/a,\u{301}\"\u{301}")
        let field = "/a,\u{301}\"\"\u{301}"
        #expect(mount == "type=bind,\"source=\(field)\",\"target=\(field)\",readonly")
    }
}
