/// Reads Jute values from bytes in place.
///
/// All integers are big-endian. The reader checks every length before it uses it. It copies bytes
/// only for values that own them.
public struct JuteReader: ~Escapable {
    @usableFromInline let bytes: RawSpan
    /// The number of bytes read so far.
    public var offset: Int { position }
    @usableFromInline var position: Int

    /// Makes a reader at the start of `bytes`.
    @inlinable
    @_lifetime(copy bytes)
    public init(_ bytes: RawSpan) {
        self.bytes = bytes
        self.position = 0
    }

    /// The number of bytes that were not read yet.
    @inlinable
    public var remaining: Int { bytes.byteCount &- position }

    /// Skips `count` bytes.
    @inlinable
    public mutating func skip(_ count: Int) throws(JuteError) {
        guard count >= 0, count <= remaining else { throw .truncated }
        position &+= count
    }

    @inlinable
    mutating func load<Value: FixedWidthInteger & BitwiseCopyable>(
        _ type: Value.Type
    ) throws(JuteError) -> Value {
        guard remaining >= MemoryLayout<Value>.size else { throw .truncated }
        // The line above has checked the bounds.
        let value = unsafe bytes.unsafeLoadUnaligned(
            fromUncheckedByteOffset: position, as: Value.self)
        position &+= MemoryLayout<Value>.size
        return Value(bigEndian: value)
    }

    /// Reads a `boolean`; every byte but 0 is true.
    @inlinable
    public mutating func readBool() throws(JuteError) -> Bool { try load(UInt8.self) != 0 }

    /// Reads an `int` of 4 bytes.
    @inlinable
    public mutating func readInt32() throws(JuteError) -> Int32 { try load(Int32.self) }

    /// Reads a `long` of 8 bytes.
    @inlinable
    public mutating func readInt64() throws(JuteError) -> Int64 { try load(Int64.self) }

    /// Reads `count` bytes in place.
    @inlinable
    @_lifetime(copy self)
    public mutating func readSpan(count: Int) throws(JuteError) -> RawSpan {
        guard count >= 0, count <= remaining else { throw .truncated }
        let start = position
        position &+= count
        // The guard above has checked the bounds.
        return unsafe bytes.extracting(unchecked: start..<(start &+ count))
    }

    /// Reads a copy of `count` bytes.
    @inlinable
    public mutating func readBytes(count: Int) throws(JuteError) -> [UInt8] {
        let span = try readSpan(count: count)
        return Array(copying: span)
    }

    /// Reads the length of a `buffer` or `ustring`; nil for null.
    @inlinable
    mutating func readLength() throws(JuteError) -> Int? {
        let length = Int(try readInt32())
        if length == -1 { return nil }
        guard length >= 0 else { throw .unreasonableLength(length) }
        guard length <= remaining else { throw .truncated }
        return length
    }

    /// Reads a `buffer`; nil for null, which differs from an empty buffer.
    @inlinable
    public mutating func readBuffer() throws(JuteError) -> [UInt8]? {
        guard let length = try readLength() else { return nil }
        return try readBytes(count: length)
    }

    /// Reads a `ustring`; nil for null.
    @inlinable
    public mutating func readString() throws(JuteError) -> ByteString? {
        guard let bytes = try readBuffer() else { return nil }
        return ByteString(bytes)
    }

    /// Reads a `buffer` or `ustring` in place; nil for null.
    @inlinable
    @_lifetime(copy self)
    public mutating func readBufferSpan() throws(JuteError) -> RawSpan? {
        guard let length = try readLength() else { return nil }
        return try readSpan(count: length)
    }

    /// Reads the number of elements in a `vector`; nil for null.
    ///
    /// Each element takes at least `elementSizeMin` bytes. So the reader can reject a number that
    /// does not fit before the caller reserves memory for it.
    @inlinable
    public mutating func readCount(elementSizeMin: Int) throws(JuteError) -> Int? {
        let count = Int(try readInt32())
        if count == -1 { return nil }
        guard count >= 0 else { throw .unreasonableLength(count) }
        guard count <= remaining / elementSizeMin else { throw .truncated }
        return count
    }
}

extension Array where Element == UInt8 {
    /// Makes an array with the bytes of `span`.
    @inlinable
    package init(copying span: RawSpan) {
        // The closure copies and does not keep the pointer.
        self = unsafe span.withUnsafeBytes {
            unsafe [UInt8]($0.assumingMemoryBound(to: UInt8.self))
        }
    }

    /// A view of the bytes, without a copy.
    @inlinable
    package var rawSpan: RawSpan {
        @_lifetime(borrow self)
        get {
            // Bytes have no padding, so a raw view of them is always defined.
            unsafe span.bytes
        }
    }
}
