/// A string of ZooKeeper: UTF-8 bytes, compared byte by byte.
///
/// Swift's `String` compares by canonical equivalence, so two different znode names could be the
/// same key. Making a `String` also validates the text and often allocates memory. So names, ids
/// and schemes are bytes, and become a `String` only for output.
public struct ByteString: Hashable, Sendable {
    /// The bytes; valid UTF-8 from every correct client.
    public var bytes: [UInt8]

    /// Makes a string of exactly these bytes.
    @inlinable
    public init(_ bytes: [UInt8]) {
        self.bytes = bytes
    }

    /// Makes a string of the text's UTF-8 bytes.
    @inlinable
    public init(_ text: some StringProtocol) {
        self.bytes = Array(text.utf8)
    }

    /// The number of bytes.
    @inlinable
    public var count: Int { bytes.count }

    /// Whether the string is empty.
    @inlinable
    public var isEmpty: Bool { bytes.isEmpty }

    /// Hashes all bytes in one step; the compiler's version would hash them one by one.
    @inlinable
    public func hash(into hasher: inout Hasher) {
        hasher.combine(bytes.count)
        // The closure reads and does not keep the pointer.
        unsafe bytes.withUnsafeBytes { bytes in unsafe hasher.combine(bytes: bytes) }
    }
}

extension ByteString: ExpressibleByStringInterpolation {
    /// Makes a string of the literal's UTF-8 bytes.
    @inlinable
    public init(stringLiteral value: String) {
        self.bytes = Array(value.utf8)
    }
}

extension ByteString: Comparable {
    /// Orders strings by unsigned bytes, which for UTF-8 is the order of code points.
    @inlinable
    public static func < (left: ByteString, right: ByteString) -> Bool {
        left.bytes.lexicographicallyPrecedes(right.bytes)
    }
}

extension ByteString: CustomStringConvertible {
    /// The string as text, with invalid UTF-8 replaced.
    public var description: String { String(decoding: bytes, as: UTF8.self) }
}
