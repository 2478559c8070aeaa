import NIOConcurrencyHelpers
import SystemCalls

/// The lines of stdin, with line editing if stdin and stdout are a terminal.
final class StandardInput: LineInput {
    private let terminal: TerminalInput?
    private let lines = NIOLockedValueBox(ScriptLines())

    init() {
        let ends = [Descriptor.standardInput, Descriptor.standardOutput]
        terminal = ends.allSatisfy(Descriptor.isTerminal) ? TerminalInput() : nil
    }

    var isTerminal: Bool { terminal != nil }

    func console(over console: any Console) -> any Console {
        terminal?.console(over: console) ?? console
    }

    func nextLine(
        prompt: String, history: [String], completing: Completer
    ) async throws(CommandFailure) -> String? {
        if let terminal {
            return await terminal.nextLine(
                prompt: prompt, history: history, completing: completing)
        }
        var script = lines.withLockedValue { exchange(&$0, with: ScriptLines()) }
        defer { lines.withLockedValue { $0 = script } }
        while true {
            if let line = try script.next() { return line }
            if script.hasEnded { return nil }
            // An error is not the end of the input: the line so far would run as a whole command.
            do { script.append(try await readInput()) } catch {
                throw CommandFailure("Standard input cannot be read (\(error)).")
            }
        }
    }
}
