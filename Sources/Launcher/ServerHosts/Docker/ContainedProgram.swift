import SystemCalls

/// A running program that answers in lines, such as one in a container.
///
/// It ends when its input does. So it cannot outlive this process, however this one ends.
package struct ContainedProgram: ~Copyable {
    /// A longer line is no answer of ours.
    private static let lineSizeMax = 1 << 20
    /// How much of its complaints counts, in bytes.
    private static let errorSizeMax = 8192

    private var child: ChildProgram
    private var received: [UInt8] = []
    private var errors: [UInt8] = []
    /// Whether it can still complain.
    private var hasErrors = true

    /// Starts a command from the search path; nil if that fails.
    init?(_ words: [String]) {
        guard let child = ChildProgram(words, input: -1) else { return nil }
        self.child = child
    }

    /// Sends a line; returns false if the program does not read any more.
    package func send(_ line: String) -> Bool {
        HostConnection.send(Array((line + "\n").utf8), to: child.input)
    }

    /// Waits for some time, and returns the lines that have come; nil if there will be no more.
    package mutating func lines(milliseconds: Int) -> [String]? {
        let ready = Descriptor.wait(
            toRead: [child.output, hasErrors ? child.errors : -1],
            seconds: Double(milliseconds) / 1000)
        if ready.contains(child.errors) {
            let chunk = (try? Descriptor.read(child.errors)) ?? []
            hasErrors = !chunk.isEmpty
            errors = Array((errors + chunk).suffix(ContainedProgram.errorSizeMax))
        }
        guard ready.contains(child.output) else { return [] }
        guard let chunk = try? Descriptor.read(child.output), !chunk.isEmpty else { return nil }
        received += chunk
        guard received.count <= ContainedProgram.lineSizeMax else { return nil }
        guard let end = received.lastIndex(of: UInt8(ascii: "\n")) else { return [] }
        let text = String(decoding: received[..<end], as: UTF8.self)
        received.removeSubrange(...end)
        return text.split(separator: "\n").map(String.init)
    }

    /// Ends the program's input, and waits for its end; kills it after `seconds`.
    ///
    /// Returns its exit code, its last complaint, and the lines that were left.
    package consuming func end(
        seconds: Double
    ) -> (code: Int32, complaint: String, lines: [String]) {
        let before = (
            String(decoding: received, as: UTF8.self), String(decoding: errors, as: UTF8.self)
        )
        var result = child.finish(seconds: seconds)
        result.output = before.0 + result.output
        result.errors = before.1 + result.errors
        return (
            result.code, result.complaint, result.output.split(separator: "\n").map(String.init)
        )
    }
}
