import Testing

@testable import InteractiveShell

/// The shell runs a line whole, or no part of it.
struct RefusedInputTests {
    /// Returns the lines of a script that arrives in these pieces, and the message that refuses the rest.
    private func lines(_ pieces: [[UInt8]]) -> (lines: [String], refusal: String?) {
        var (script, lines) = (ScriptLines(), [String]())
        for piece in pieces {
            script.append(piece)
            do { while let line = try script.next() { lines.append(line) } } catch {
                return (lines, error.message)
            }
        }
        return (lines, nil)
    }

    @Test func `lines can be cut anywhere, and the last one needs no line feed`() {
        let bytes = Array("\u{FEFF}ls /é\r\n\nget /a".utf8)
        for pieces in [[bytes], bytes.map { [$0] }] {
            #expect(lines(pieces + [[]]) == (["ls /é", "", "get /a"], nil))
        }
    }

    @Test func `a long line is refused before its end, and the limit is named`() {
        let longest = [UInt8](repeating: UInt8(ascii: "a"), count: ScriptLines.lineBytesMax)
        let found = lines([Array("ls /\n".utf8), longest, Array("a".utf8)])
        #expect(found.lines == ["ls /"])
        #expect(found.refusal?.hasPrefix("Line 2 is longer than 4 MiB") == true)
    }

    @Test(arguments: [[0x61, 0xe9], [0x61, 0, 0x62, 0], [0xff, 0xfe, 0x61, 0]] as [[UInt8]])
    func `a line that is not UTF-8 is refused`(bytes: [UInt8]) {
        let found = lines([bytes + [10], []])
        #expect(found.lines.isEmpty && found.refusal?.contains("not text in UTF-8") == true)
    }

    @Test(arguments: [#""{"size":"large"}""#, #""{\"size\":1}""#, "'a'b", "'a''b'"])
    func `text after a closing quote refuses the line`(data: String) async {
        let (lines, code) = await ShellBench().run(
            "create /a \(data)", "ls /a", options: ["-strict"])
        #expect(lines.contains { $0.contains("Text follows the closing quote") })
        #expect(lines.last?.contains("Node does not exist: /a") == true && code == 1)
    }

    @Test func `a quote that is not closed ends a script, whose next lines may be data`() async {
        let bench = ShellBench()
        let (lines, code) = await bench.run("create /keep", "set /keep 'one", "delete /keep", "'")
        #expect(lines.last?.contains("is not closed") == true && code == 1)
        #expect(await bench.once("get", "/keep").code == 0)
        let typed = await bench.run("set /keep 'one", "delete /keep", terminal: true)
        #expect(typed.code == 0)
    }
}
