package import AviaryJute
import Formats

/// The names that znodes have as files.
///
/// A file has the name of its znode, with three exceptions. `%` and two digits stand for a byte that
/// a file name cannot have, and for a `.` or `@` at the start: such files are no znodes. A name that
/// is too long continues in a directory whose name ends with `%`.
package enum ZnodeFileName {
    /// The longest name that the usual file systems accept, in bytes.
    private static let bytesMax = 255

    /// Returns the relative path of the file for a child with this name.
    package static func path(of name: ByteString) -> String {
        var path = ""
        var part = ""
        for unit in units(of: name) {
            // One byte stays free for the `%` at the end.
            if part.utf8.count + unit.utf8.count > bytesMax - 1 {
                path += part + "%/"
                part = ""
            }
            let isReserved = part.isEmpty && (unit == "." || unit == "@")
            part += isReserved ? unit.utf8.map(PercentCoding.escape).joined() : unit
        }
        return path + part
    }

    /// Returns the text for each character of a name, which must stay in one piece.
    private static func units(of name: ByteString) -> [String] {
        let text = String(decoding: name.bytes, as: UTF8.self)
        guard text.utf8.elementsEqual(name.bytes) else {
            return name.bytes.map {
                $0 < 0x80
                    ? PercentCoding.escapeControl(Unicode.Scalar($0)) : PercentCoding.escape($0)
            }
        }
        return text.unicodeScalars.map(PercentCoding.escapeControl)
    }

    /// Returns the name of the znode for the relative path of its file; nil if no znode has such a
    /// file.
    package static func name(of path: String) -> ByteString? {
        var bytes: [UInt8] = []
        for part in path.utf8.split(separator: UInt8(ascii: "/")) {
            let isContinued = part.last == UInt8(ascii: "%")
            guard let more = PercentCoding.decode(isContinued ? part.dropLast() : part) else {
                return nil
            }
            bytes += more
        }
        // Two files must not stand for the same znode.
        let name = ByteString(bytes)
        return self.path(of: name).utf8.elementsEqual(path.utf8) ? name : nil
    }
}
