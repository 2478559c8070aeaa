import Configuration
import NIOConcurrencyHelpers
import SystemCalls

/// The lines of stdin, with line editing if stdin and stdout are a terminal.
final class StandardInput: LineInput {
    /// The maximum length of a line.
    ///
    /// The rest of a longer line becomes the next line.
    static let lineBytesMax = 4 * 1024 * 1024

    private let terminal: TerminalInput?
    private let unread = NIOLockedValueBox<[UInt8]>([])
    private let hasBegun = NIOLockedValueBox(false)

    init() {
        let ends = [Descriptor.standardInput, Descriptor.standardOutput]
        terminal = ends.allSatisfy(Descriptor.isTerminal) ? TerminalInput() : nil
    }

    var isTerminal: Bool { terminal != nil }

    func console(over console: any Console) -> any Console {
        terminal?.console(over: console) ?? console
    }

    func nextLine(prompt: String, history: [String], completing: Completer) async -> String? {
        if let terminal {
            return await terminal.nextLine(
                prompt: prompt, history: history, completing: completing)
        }
        while true {
            if let line = takeLine() { return line }
            guard let bytes = await readInput() else { return takeRest() }
            unread.withLockedValue { $0 += bytes }
            let isFirst = hasBegun.withLockedValue { hasBegun in
                defer { hasBegun = true }
                return !hasBegun
            }
            if isFirst { await decodeBeginning() }
        }
    }

    /// Handles a script in UTF-16 or with a byte-order mark, as editors save it.
    ///
    /// UTF-16 is decoded as a whole, so its commands run after the end of the input.
    private func decodeBeginning() async {
        let first = unread.withLockedValue { Array($0.prefix(3)) }
        if first == [0xef, 0xbb, 0xbf] { return unread.withLockedValue { $0.removeFirst(3) } }
        guard [[0xff, 0xfe], [0xfe, 0xff]].contains(Array(first.prefix(2))) || first.contains(0)
        else { return }
        while let bytes = await readInput() { unread.withLockedValue { $0 += bytes } }
        unread.withLockedValue { $0 = Array(FileText.decode($0).utf8) }
    }

    private func takeLine() -> String? {
        unread.withLockedValue { unread in
            let end = unread.firstIndex(of: UInt8(ascii: "\n"))
            guard let end = end ?? (unread.count > Self.lineBytesMax ? unread.endIndex : nil)
            else { return nil }
            var line = unread[..<end]
            if line.last == UInt8(ascii: "\r") { line = line.dropLast() }
            let text = String(decoding: line, as: UTF8.self)
            unread.removeSubrange(..<min(end + 1, unread.endIndex))
            return text
        }
    }

    private func takeRest() -> String? {
        unread.withLockedValue { unread in
            defer { unread = [] }
            return unread.isEmpty ? nil : String(decoding: unread, as: UTF8.self)
        }
    }
}
