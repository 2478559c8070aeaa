// Text that others have written, in logs and on terminals.

import Formats
import Testing

struct PlainTextTests {
    private let foreign = "a\u{1b}[2J\r\n\tb\u{7f}\u{9b}\u{2028}\u{202e}é😀"

    @Test func `only the wanted separators stay`() {
        #expect(PlainText.line(foreign) == "a?[2J???b????é😀")
        #expect(PlainText.fields(foreign) == "a?[2J??\tb????é😀")
        #expect(PlainText.lines(foreign) == "a?[2J\n\tb????é😀")
    }

    @Test func `colours stay, and other sequences do not`() {
        let own = "\u{1b}[1;32mleader\u{1b}[0m"
        #expect(PlainText.coloured(own + "\u{1b}[8m\u{1b}]0;x\u{7}") == own + "?[8m?]0;x?")
    }

    @Test func `a long text keeps both ends`() {
        #expect(PlainText.shortened("abcdefgh", to: 4) == "ab…gh")
        #expect(PlainText.shortened("äöüß", to: 4) == "äöüß")
    }

    @Test func `JSON has no control character that cleaning would change`() {
        let text = JSONValue.string(foreign).text
        #expect(PlainText.line(text) == text && JSONValue(parsing: text) == .string(foreign))
    }
}
