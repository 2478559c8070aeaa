import AviaryRecords
import Testing

@testable import InteractiveShell

@Suite struct TypingTests {
    /// Returns the line after these bytes were typed, with `|` at the cursor.
    private func typed(_ bytes: String, history: [String] = []) -> String {
        var decoder = KeyDecoder()
        var line = LineBuffer()
        for byte in bytes.utf8 {
            if let key = decoder.take(byte) { _ = line.apply(key, history: history) }
        }
        let before = line.textBeforeCursor
        return before + "|" + line.text.dropFirst(before.count)
    }

    @Test func `keys edit the line at the cursor`() {
        #expect(typed("ls /x") == "ls /x|")
        #expect(typed("ls\u{1b}[D\u{1b}[DX") == "X|ls")
        #expect(typed("abc\u{7f}\u{08}") == "a|")
        #expect(typed("abc\u{01}\u{1b}[3~") == "|bc")
        #expect(typed("get /a b\u{17}") == "get /a |")
        #expect(typed("get /a\u{1b}b\u{0b}") == "get |")
        #expect(typed("get /a\u{01}\u{1b}[1;5C\u{15}") == "| /a")
        #expect(typed("a\u{01}\u{05}b") == "ab|")
        #expect(typed("äöü\u{7f}€😀") == "äö€😀|")
        #expect(typed("e\u{301}\u{7f}x") == "x|")
    }

    @Test func `the history keys return to the unfinished line`() {
        let history = ["one", "two"]
        #expect(typed("dr\u{1b}[A", history: history) == "two|")
        #expect(typed("dr\u{1b}[A\u{1b}[A\u{1b}[A", history: history) == "one|")
        #expect(typed("dr\u{10}\u{10}\u{0e}\u{0e}", history: history) == "dr|")
        #expect(typed("\u{1b}[A!\u{1b}[B", history: []) == "!|")
    }

    @Test func `a search finds the newest line with a text, then older ones`() {
        let history = ["ls /a", "get /a", "ls /b"]
        #expect(typed("\u{12}ls", history: history) == "ls /b|")
        #expect(typed("\u{12}ls\u{12}", history: history) == "ls /a|")
        #expect(typed("\u{12}ls\u{12}\u{12}", history: history) == "ls /a|")
        #expect(typed("\u{12}get\u{7f}\u{01}x", history: history) == "x|get /a")
        #expect(typed("draft\u{12}nothing\u{05}!", history: history) == "draft!|")
    }

    @Test func `unknown bytes are ignored and do not break the next key`() {
        #expect(typed("a\u{1b}[99;99zb") == "ab|")
        #expect(typed("a\u{1b}\u{1b}[Db") == "ba|" || typed("a\u{1b}\u{1b}[Db") == "b|a")
        var decoder = KeyDecoder()
        var keys = 0
        for byte: UInt8 in [0xff, 0xc3, 0x28, 0xe2, 0x82, 0x41, 0xf0, 0x9f, 0x1b, 0x5b, 0x41] {
            if decoder.take(byte) != nil { keys += 1 }
        }
        // "(", "A" and the arrow.
        #expect(keys == 3)
    }

    @Test func `a long line shows the part around the cursor`() {
        var line = LineBuffer()
        line.insert("0123456789")
        #expect(line.window(width: 20) == ("0123456789", 10))
        #expect(line.window(width: 6) == ("56789", 5))
        _ = line.apply(.home, history: [])
        #expect(line.window(width: 6) == ("01234", 0))
    }

    @Test(arguments: [
        ("get /a", ["get", "/a"]),
        ("  get\t/a  ", ["get", "/a"]),
        ("create '/a b' \"it's\"", ["create", "/a b", "it's"]),
        ("create /a \"\"", ["create", "/a", ""]),
        ("create /a say\"hi\"", ["create", "/a", "say\"hi\""]),
        ("set /a '{\"size\":1}'\t'\u{301}'", ["set", "/a", "{\"size\":1}", "\u{301}"]),
        (" # a 'comment", []),
        ("", []),
    ])
    func `a line is split into words`(_ line: String, _ words: [String]) throws {
        #expect(try commandLineWords(line) == words)
    }

    @Test func `options can be combined and placed anywhere`() throws {
        let rules: [OptionRule] = [.flag("s"), .flag("w"), .value("v")]
        let arguments = try Arguments(["/a", "-sw", "data", "-v", "-3"], rules: rules)
        #expect(arguments.words == ["/a", "data"])
        #expect(arguments.has("s") && arguments.has("w"))
        #expect(try arguments.version() == -3)
        #expect(try Arguments(["-v7", "--", "-x"], rules: rules).words == ["-x"])
        #expect(try Arguments(["/a", "-5", "-"], rules: rules).words == ["/a", "-5", "-"])
        #expect(try Arguments(["-v=5"], rules: rules).version() == 5)
    }

    @Test(arguments: [
        ("/", nil), ("/a", nil), ("/a.b/..c", nil),
        ("", "Path length must be > 0"),
        ("/a//b", "Invalid path string \"/a//b\" caused by empty node name specified @3"),
        ("/a/..", "Invalid path string \"/a/..\" caused by relative paths not allowed @4"),
        ("/./a", "Invalid path string \"/./a\" caused by relative paths not allowed @1"),
        ("/a\u{1}", "Invalid path string \"/a\u{1}\" caused by invalid character @2"),
    ])
    func `invalid paths are rejected before a request is sent`(_ text: String, _ problem: String?) {
        #expect(Path.problem(of: text) == problem)
    }

    @Test func `only commands that open no session are local`() {
        #expect(Shell.isLocal("connect") && Shell.isLocal("help") && !Shell.isLocal("ls"))
    }

    @Test func `the launcher finds the command behind options of both forms`() {
        for name in ["-client-configuration", "--client-configuration"] {
            let words = ["-e", "a", name, "file", "--timeout", "2000", "--wait-for-connection"]
            let target = Shell.target(of: words + ["delete", "/x"])
            #expect(target == Shell.Target(ensemble: "a", isLocal: false, patience: 2))
        }
        #expect(Shell.target(of: ["help"]) == Shell.Target(isLocal: true))
        #expect(Shell.target(of: []) == Shell.Target())
        #expect(Shell.target(of: ["-server", "a", "ls"]) == nil && Shell.target(of: ["-x"]) == nil)
    }

    @Test func `data is printed as hex`() {
        #expect(hexText(Array("hi\n".utf8)).contains("|00000000| 68 69 0a "))
    }
}
