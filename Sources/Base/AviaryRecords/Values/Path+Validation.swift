// The rules for paths in writes. They are those of Apache ZooKeeper's PathUtils, applied to code
// points. Apache ZooKeeper tests UTF-16 units, so it rejects every character above U+FFFF as a
// surrogate.

extension Path {
    /// Whether a znode may have this path.
    ///
    /// It must be absolute, without empty, `.` or `..` components, without control, private-use and
    /// surrogate characters, and without a `/` at the end, except for `/` itself.
    public var isValid: Bool {
        guard bytes.first == Path.slash else { return false }
        if bytes.count == 1 { return true }
        if bytes.last == Path.slash { return false }
        return hasValidComponents && hasValidCharacters
    }

    private var hasValidComponents: Bool {
        let dot = UInt8(ascii: ".")
        var length = 0
        var dots = 0
        for index in 1...bytes.count {
            let byte = index < bytes.count ? bytes[index] : Path.slash
            if byte == Path.slash {
                if length == 0 || (dots == length && length <= 2) { return false }
                length = 0
                dots = 0
            } else {
                length += 1
                if byte == dot { dots += 1 }
            }
        }
        return true
    }

    private var hasValidCharacters: Bool {
        if bytes.allSatisfy({ $0 >= 0x20 && $0 < 0x7f }) { return true }
        for scalar in String(decoding: bytes, as: UTF8.self).unicodeScalars {
            switch scalar.value {
            case 0...0x1f, 0x7f...0x9f, 0xd800...0xf8ff, 0xfff0...: return false
            default: continue
            }
        }
        return true
    }

    /// Whether the path contains a NUL byte.
    package var containsNUL: Bool { bytes.contains(0) }
}
