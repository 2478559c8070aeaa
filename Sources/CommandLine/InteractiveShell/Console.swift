import Formats
import SystemCalls

/// The output of the shell, with results separate from all other text.
protocol Console: Sendable {
    /// Writes the result of a command and a newline.
    func result(_ bytes: [UInt8])
    /// Writes other text, such as errors, confirmations and events, and a newline.
    func message(_ text: String)
}

extension Console {
    func result(_ text: String) { result(Array(text.utf8)) }
}

/// Writes results to stdout and everything else to stderr.
struct StandardConsole: Console {
    func result(_ bytes: [UInt8]) { write(bytes, to: Descriptor.standardOutput) }
    func message(_ text: String) {
        write(Array(PlainText.lines(text).utf8), to: Descriptor.standardError)
    }

    /// Writes a line, or stops when the reader has closed its end.
    private func write(_ line: [UInt8], to descriptor: CInt) {
        try? Descriptor.write(line + [UInt8(ascii: "\n")], to: descriptor)
    }
}
