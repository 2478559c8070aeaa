// The form of a malformed path in an answer. No znode can have such a path, but sync and setWatches
// return every path to the client.

extension Path {
    /// The path with invalid UTF-8 replaced as in Java: U+FFFD for each invalid sequence, and one
    /// for a whole surrogate.
    package var repaired: Path {
        if bytes.allSatisfy({ $0 < 0x80 }) { return self }
        var rest = bytes[...]
        var marked: [UInt8] = []
        marked.reserveCapacity(bytes.count)
        while let byte = rest.first {
            let start = rest.startIndex
            let isSurrogate =
                byte == 0xed && rest.count >= 3 && (0xa0...0xbf).contains(rest[start + 1])
                && (0x80...0xbf).contains(rest[start + 2])
            marked += isSurrogate ? [0xef, 0xbf, 0xbd] : [byte]
            rest = rest.dropFirst(isSurrogate ? 3 : 1)
        }
        return Path(Array(String(decoding: marked, as: UTF8.self).utf8))
    }
}
