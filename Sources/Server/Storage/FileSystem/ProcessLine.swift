// What Linux says about a process in one line, /proc/PID/stat. The manual page proc(5) numbers the fields.

/// The line of `/proc/PID/stat`.
package struct ProcessLine: Sendable {
    package let pid: Int32
    /// The name of the program; Linux keeps 15 characters of it.
    package let name: String
    /// The fields after the name, which begin with number 3.
    private let fields: [Substring]

    /// Reads the line of a process; nil if there is no such process.
    package init?(of pid: Int32) {
        guard let text = KernelFile.text("/proc/\(pid)/stat") else { return nil }
        self.init(text)
    }

    /// Reads a line; nil if it is damaged.
    package init?(_ text: String) {
        // The name is in parentheses, and can contain any character.
        guard let start = text.firstIndex(of: "("), let end = text.lastIndex(of: ")"), start < end,
            let pid = Int32(text[..<start].prefix { $0 != " " })
        else { return nil }
        self.pid = pid
        name = String(text[start..<end].dropFirst())
        fields = text[end...].dropFirst().split { $0 == " " || $0 == "\n" }
        if fields.isEmpty { return nil }
    }

    /// Returns the field that has this number in proc(5), if it is there and a number.
    package func number(_ field: Int) -> Int? {
        fields.indices.contains(field - 3) ? Int(fields[field - 3]) : nil
    }

    package var parent: Int32? { number(4).flatMap { Int32(exactly: $0) } }
    package var group: Int32? { number(5).flatMap { Int32(exactly: $0) } }

    /// When the process began, in ticks since the machine started.
    package var beginning: Int? { number(22) }

    /// Whether a signal has paused the process.
    package var isPaused: Bool { fields[0] == "T" }

    /// Whether the process has ended, and only waits until its parent collects it.
    ///
    /// The first thread can end before the others. They run on, and can still write to a slow disk.
    package var hasEnded: Bool {
        ["Z", "X", "x"].contains(fields[0]) && (number(20) ?? 1) < 2
    }
}
