/// Splits the bytes of a script into lines, and gives each one whole or refuses it.
struct ScriptLines {
    /// The most bytes of a line, without its line feed.
    static let lineBytesMax = 4 << 20

    /// The complete lines that were not taken yet, and the beginning of the next one.
    private var complete: ArraySlice<[UInt8]> = []
    private var open: [UInt8] = []
    private var takenCount = 0
    /// Whether the input has ended.
    private(set) var hasEnded = false

    /// Adds the next bytes of the input; none stand for its end.
    mutating func append(_ bytes: [UInt8]) {
        hasEnded = bytes.isEmpty
        let parts = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        for part in parts.dropLast() { complete.append(exchange(&open, with: []) + part) }
        open += parts.last ?? []
        if hasEnded, !open.isEmpty { complete.append(exchange(&open, with: [])) }
    }

    /// Returns the next line; nil if no line is complete.
    mutating func next() throws(CommandFailure) -> String? {
        let number = takenCount + 1
        guard (complete.first ?? open).count <= ScriptLines.lineBytesMax else {
            throw CommandFailure(
                "Line \(number) is longer than \(ScriptLines.lineBytesMax >> 20) MiB, the limit of the "
                    + "shell, so it was not run. To store more data, use 'aviary tree import'.")
        }
        guard var bytes = complete.popFirst() else { return nil }
        takenCount = number
        if bytes.last == UInt8(ascii: "\r") { bytes.removeLast() }
        guard !bytes.contains(0), let line = String(validating: bytes, as: UTF8.self) else {
            throw CommandFailure(
                "Line \(number) is not text in UTF-8, so it was not run. Save the script as UTF-8.")
        }
        // Some editors begin a file with a byte-order mark.
        return String(line.unicodeScalars.drop { $0 == "\u{FEFF}" })
    }
}
