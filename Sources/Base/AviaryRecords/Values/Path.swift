public import AviaryJute

/// The path of a znode, as bytes.
///
/// A path from the wire may be malformed. `isValid` tests it; a lookup simply does not find it.
public struct Path: Hashable, Comparable, Sendable {
    /// The path as UTF-8; paths are compared byte by byte.
    public var bytes: [UInt8]

    /// Makes a path of these bytes, valid or not.
    @inlinable
    public init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// Makes a path of the string's bytes, valid or not.
    @inlinable
    public init(_ string: ByteString) { self.bytes = string.bytes }

    /// Makes a path of the text's UTF-8 bytes, valid or not.
    @inlinable
    public init(_ text: some StringProtocol) { self.bytes = Array(text.utf8) }

    /// The path `/`.
    public static let root = Path([slash])

    @usableFromInline static let slash = UInt8(ascii: "/")

    /// The path as a string with the same bytes.
    @inlinable
    package var string: ByteString { ByteString(bytes) }

    /// The part before the last `/`, or `/` for a child of the root; nil if there is none.
    ///
    /// The parent of `/a//b` is `/a/`, which never exists.
    public var parent: Path? {
        guard let cut = bytes.lastIndex(of: Path.slash), bytes.count > 1 else { return nil }
        return cut == 0 ? .root : Path(Array(bytes[..<cut]))
    }

    /// The part after the last `/`.
    public var name: ByteString {
        guard let cut = bytes.lastIndex(of: Path.slash) else { return string }
        return ByteString(Array(bytes[(cut + 1)...]))
    }

    /// Returns the path of the child `name`.
    public func appending(_ name: ByteString) -> Path {
        var child = bytes
        if child.count != 1 || child[0] != Path.slash { child.append(Path.slash) }
        child.append(contentsOf: name.bytes)
        return Path(child)
    }

    /// Returns whether this path is `other` or lies below it.
    public func isWithin(_ other: Path) -> Bool {
        if other.bytes.count <= 1 { return true }
        guard bytes.starts(with: other.bytes) else { return false }
        return bytes.count == other.bytes.count || bytes[other.bytes.count] == Path.slash
    }

    /// Hashes all bytes in one step; the compiler's version would hash them one by one.
    @inlinable
    public func hash(into hasher: inout Hasher) {
        hasher.combine(bytes.count)
        // The closure reads and does not keep the pointer.
        unsafe bytes.withUnsafeBytes { bytes in unsafe hasher.combine(bytes: bytes) }
    }

    /// Orders paths byte by byte.
    @inlinable
    public static func < (left: Path, right: Path) -> Bool {
        left.bytes.lexicographicallyPrecedes(right.bytes)
    }
}

extension Path: ExpressibleByStringInterpolation, CustomStringConvertible {
    /// Makes a path of the literal's UTF-8 bytes, valid or not.
    @inlinable
    public init(stringLiteral value: String) { self.bytes = Array(value.utf8) }
    /// The path as text, with invalid UTF-8 replaced.
    public var description: String { String(decoding: bytes, as: UTF8.self) }
}
