// The data of a znode in forms that every terminal can show.

/// Returns a hex dump with 16 bytes and their characters in each row; empty without bytes.
func hexText(_ bytes: [UInt8]) -> String {
    if bytes.isEmpty { return "" }
    let rule = String(repeating: "-", count: 49)
    let hex = bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }
    var lines = [
        "         +\(rule)+",
        "         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |",
        "+--------+\(rule)+----------------+",
    ]
    for start in stride(from: 0, to: bytes.count, by: 16) {
        let row = start..<min(start + 16, bytes.count)
        let offset = String(start, radix: 16)
        let cells = hex[row].joined(separator: " ")
        let characters = String(
            decoding: bytes[row].map { (0x20...0x7e).contains($0) ? $0 : UInt8(ascii: ".") },
            as: UTF8.self)
        let zeros = String(repeating: "0", count: max(0, 8 - offset.count))
        let gap = String(repeating: " ", count: 48 - cells.count)
        let tail = String(repeating: " ", count: 16 - row.count)
        lines.append("|\(zeros)\(offset)| \(cells)\(gap)|\(characters)\(tail)|")
    }
    lines.append("+--------+\(rule)+----------------+")
    return lines.joined(separator: "\n")
}
