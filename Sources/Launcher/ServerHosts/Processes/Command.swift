// Runs other programs to their end.

import SystemCalls

/// The output and the exit code of a program.
package struct CommandResult {
    /// Standard output.
    package var output: String
    /// Standard error.
    package var errors: String
    /// The exit code.
    ///
    /// It is 127 if the program is missing or its end is unknown, 128 plus the signal that ended
    /// it, or `tookTooLong` if it was killed after the time limit.
    package var code: Int32

    /// Creates the result of a command.
    package init(output: String, errors: String, code: Int32) {
        self.output = output
        self.errors = errors
        self.code = code
    }
    package static let tookTooLong: Int32 = 124

    /// The last line of the program's error message.
    package var complaint: String {
        let lines = (errors.isEmpty ? output : errors).split(whereSeparator: \.isNewline)
        // A hint where to read more is not the error.
        let telling = lines.last { !$0.hasPrefix("Run '") && !$0.hasPrefix("See '") }
        return telling.map(String.init) ?? "exit code \(code)"
    }
}

/// Runs programs that end soon.
package enum Command {
    /// Runs a program from the search path.
    ///
    /// Its input is empty, or comes from a descriptor. The program is killed if it has not ended
    /// after `seconds`.
    package static func run(
        _ words: [String], input: CInt? = nil, seconds: Double = 60
    ) -> CommandResult {
        guard let child = ChildProgram(words, input: input) else {
            return CommandResult(output: "", errors: "\(words[0]) cannot be started", code: 127)
        }
        return child.finish(seconds: seconds)
    }
}

/// A running program, with its input and output.
///
/// The input is a socket, because a write to a pipe without a reader raises a signal.
struct ChildProgram: ~Copyable {
    let pid: Int32
    /// The descriptor for reading its standard output.
    let output: CInt
    /// The descriptor for reading its standard error.
    let errors: CInt
    /// The socket for writing its standard input; -1 if the input comes from elsewhere.
    private(set) var input: CInt
    /// Whether its end is known.
    ///
    /// The process id can then belong to another process.
    private var isReaped = false

    /// Starts the program; nil if that fails.
    ///
    /// If `input` is nil, its standard input is empty. If `input` is -1, it comes from
    /// `self.input`.
    init?(_ words: [String], input given: CInt? = nil) {
        guard let out = try? Descriptor.makePipe() else { return nil }
        let err = (try? Descriptor.makePipe()) ?? (read: -1, write: -1)
        let into = (given == -1 ? try? StreamSocket.makePair() : nil) ?? (-1, -1)
        defer { [out.write, err.write, into.0].forEach(Descriptor.close) }
        var inherited: [(from: CInt, to: CInt)] = [(out.write, 1), (err.write, 2)]
        if let given { inherited.append((given == -1 ? into.0 : given, 0)) }
        guard inherited.allSatisfy({ $0.from >= 0 }),
            let pid = try? Processes.spawn("/usr/bin/env", words, inherited)
        else {
            [out.read, err.read, into.1].forEach(Descriptor.close)
            return nil
        }
        self.pid = pid
        output = out.read
        errors = err.read
        input = into.1
    }

    deinit {
        for descriptor in [output, errors, input] { Descriptor.close(descriptor) }
        // Without input the program normally ends by itself. The signal is for one that hangs, and
        // does no harm otherwise.
        if !isReaped { try? Signal.terminate.send(to: pid) }
    }

    /// Closes the program's standard input.
    mutating func closeInput() {
        Descriptor.close(input)
        input = -1
    }

    /// Reads all output and waits for the end; kills the program after `seconds`.
    consuming func finish(seconds: Double) -> CommandResult {
        closeInput()
        var texts: [[UInt8]] = [[], []]
        var open: [CInt] = [output, errors]
        let end = MonotonicClock.seconds() + seconds
        while open.contains(where: { $0 >= 0 }) {
            let left = end - MonotonicClock.seconds()
            guard left > 0 else { break }
            let ready = Descriptor.wait(toRead: open, seconds: left)
            for index in 0..<2 where ready.contains(open[index]) {
                let chunk = (try? Descriptor.read(open[index])) ?? []
                texts[index] += chunk
                if chunk.isEmpty { open[index] = -1 }
            }
        }
        var code = ended(before: end)
        if code == nil {
            try? Signal.kill.send(to: pid)
            _ = ended(before: .infinity)
            texts[1] += Array("\nstill running after \(Int(seconds)) s\n".utf8)
            code = CommandResult.tookTooLong
        }
        isReaped = true
        return CommandResult(
            output: String(decoding: texts[0], as: UTF8.self),
            errors: String(decoding: texts[1], as: UTF8.self), code: code ?? 127)
    }

    /// Returns the exit code; nil if the program still runs at `end`, 127 if the code is unknown.
    private func ended(before end: Double) -> Int32? {
        while true {
            do {
                if let found = try Processes.collect(pid) { return found.ending.code }
            } catch {
                // Another task that collects all ended children was faster. It records the ending
                // at once.
                for _ in 0..<100 {
                    if let ending = ProcessEnding.of(pid) { return ending.code }
                    MonotonicClock.sleep(milliseconds: 2)
                }
                return 127
            }
            guard MonotonicClock.seconds() < end else { return nil }
            MonotonicClock.sleep(milliseconds: 2)
        }
    }
}
