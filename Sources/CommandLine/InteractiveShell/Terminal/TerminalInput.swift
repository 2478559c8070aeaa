import NIOConcurrencyHelpers
import NIOPosix
import SystemCalls

/// Reads lines from a terminal, with editing, history and completion.
///
/// The terminal is in raw mode only while the user types a line, so that Ctrl-C can stop a slow
/// command.
final class TerminalInput: LineInput {
    private struct State {
        var line = LineBuffer()
        var prompt = ""
        var isEditing = false
        var decoder = KeyDecoder()
        /// Bytes after the end of a line; they begin the next line.
        var unread: [UInt8] = []
    }

    private let state = NIOLockedValueBox(State())

    var isTerminal: Bool { true }

    func console(over console: any Console) -> any Console {
        TerminalConsole(base: console, input: self)
    }

    func nextLine(prompt: String, history: [String], completing: Completer) async -> String? {
        guard let raw = RawTerminal() else { return nil }
        defer { raw.leave() }
        state.withLockedValue {
            $0.line = LineBuffer()
            $0.prompt = prompt
            $0.isEditing = true
            Self.draw($0)
        }
        defer { state.withLockedValue { $0.isEditing = false } }
        while true {
            guard let byte = await nextByte() else { return nil }
            let outcome = state.withLockedValue { state -> LineBuffer.Outcome? in
                guard let key = state.decoder.take(byte) else { return nil }
                let outcome = state.line.apply(key, history: history)
                if outcome == .clearingAsked { show("\u{1b}[H\u{1b}[2J") }
                Self.draw(state)
                return outcome
            }
            switch outcome {
            case nil, .edited, .clearingAsked: break
            case .submitted:
                show("\n")
                return state.withLockedValue { $0.line.text }
            case .interrupted:
                show("^C\n")
                return ""
            case .ended:
                show("\n")
                return nil
            case .completionAsked: await complete(completing)
            }
        }
    }

    private func complete(_ completer: Completer) async {
        let line = state.withLockedValue { $0.line.textBeforeCursor }
        let offers = await completer.offers(for: line)
        let word = line.split(separator: " ", omittingEmptySubsequences: false).last ?? ""
        let common = Completer.commonBeginning(offers)
        state.withLockedValue { state in
            // The user has typed more in the meantime, so the offers no longer fit.
            guard state.line.textBeforeCursor == line else { return }
            if common.count > word.count { state.line.insert(String(common.dropFirst(word.count))) }
            if offers.count == 1, !common.hasPrefix("/") { state.line.insert(" ") }
            if offers.count > 1, common.count <= word.count {
                show("\n" + offers.joined(separator: "   ") + "\n")
            }
            Self.draw(state)
        }
    }

    /// Runs `body`, which prints whole lines, and then draws the unfinished input line again.
    func aside(_ body: () -> Void) {
        state.withLockedValue { state in
            if state.isEditing { show("\r\u{1b}[K") }
            body()
            if state.isEditing { Self.draw(state) }
        }
    }

    private func nextByte() async -> UInt8? {
        let ready = state.withLockedValue { $0.unread.isEmpty ? nil : $0.unread.removeFirst() }
        if let ready { return ready }
        guard var bytes = try? await readInput(), !bytes.isEmpty else { return nil }
        let first = bytes.removeFirst()
        let rest = bytes
        state.withLockedValue { $0.unread += rest }
        return first
    }

    private static func draw(_ state: State) {
        let prompt = state.line.search.map { "(reverse-i-search)`\($0)': " } ?? state.prompt
        let room = max((RawTerminal.columns ?? 80) - prompt.count - 1, 10)
        let (text, column) = state.line.window(width: room)
        let right = prompt.count + column
        let move = right > 0 ? "\r\u{1b}[\(right)C" : "\r"
        show("\r\(prompt)\(text)\u{1b}[K\(move)")
    }
}

private func show(_ text: String) {
    try? Descriptor.write(Array(text.utf8), to: Descriptor.standardOutput)
}

/// Reads bytes from stdin on a thread that may block.
///
/// Returns no bytes at the end of the input.
func readInput() async throws -> [UInt8] {
    try await NIOThreadPool.singleton.runIfActive {
        try Descriptor.read(Descriptor.standardInput, count: 4096)
    }
}

/// A console that keeps the unfinished input line intact.
private struct TerminalConsole: Console {
    let base: any Console
    let input: TerminalInput

    func result(_ bytes: [UInt8]) { input.aside { base.result(bytes) } }
    func message(_ text: String) { input.aside { base.message(text) } }
}
