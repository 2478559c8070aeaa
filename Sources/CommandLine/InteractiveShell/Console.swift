#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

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
    func result(_ bytes: [UInt8]) { writeAll(bytes + [UInt8(ascii: "\n")], to: STDOUT_FILENO) }
    func message(_ text: String) { writeAll(Array((text + "\n").utf8), to: STDERR_FILENO) }
}

/// Writes all bytes, or stops when the reader has closed its end.
func writeAll(_ bytes: [UInt8], to descriptor: Int32) {
    var rest = bytes[...]
    while !rest.isEmpty {
        let written = unsafe rest.withUnsafeBytes { bytes in
            // `write` only reads the buffer, and keeps no pointer to it.
            unsafe write(descriptor, bytes.baseAddress, bytes.count)
        }
        if written < 0, errno == EINTR { continue }
        guard written > 0 else { return }
        rest = rest.dropFirst(written)
    }
}
