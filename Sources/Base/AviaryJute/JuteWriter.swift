/// Writes Jute values into a growing buffer that can be used again.
///
/// Use one writer for each connection or loop: `removeAll()` keeps the memory. All integers are
/// big-endian.
@safe
public struct JuteWriter: ~Copyable {
    @usableFromInline var base: UnsafeMutableRawPointer
    @usableFromInline var capacity: Int
    /// The number of bytes written.
    public var count: Int { length }
    @usableFromInline var length: Int
    /// Whether the memory belongs to an array that is being made.
    @usableFromInline var isBorrowed = false

    /// Makes an empty writer with room for `capacity` bytes.
    public init(capacity: Int = 256) {
        let room = max(capacity, 16)
        unsafe self.base = UnsafeMutableRawPointer.allocate(byteCount: room, alignment: 8)
        self.capacity = room
        self.length = 0
    }

    /// Makes an empty writer over memory that its owner releases.
    @unsafe
    private init(borrowing base: UnsafeMutableRawPointer, capacity: Int) {
        unsafe self.base = base
        self.capacity = capacity
        self.length = 0
        self.isBorrowed = true
    }

    deinit {
        if !isBorrowed { unsafe base.deallocate() }
    }

    /// Whether no bytes were written.
    @inlinable
    public var isEmpty: Bool { count == 0 }

    /// Removes all written bytes and keeps the memory.
    public mutating func removeAll() { length = 0 }

    /// Removes all written bytes, and releases the memory if it is more than `most` bytes.
    public mutating func removeAll(keepingAtMost most: Int) {
        if capacity > most { self = JuteWriter(capacity: min(most, 512)) } else { removeAll() }
    }

    /// Removes all bytes after the first `count`.
    public mutating func truncate(to count: Int) {
        precondition(count >= 0 && count <= self.count, "truncating past the end")
        self.length = count
    }

    @usableFromInline
    mutating func grow(for extra: Int) {
        let room = max(capacity * 2, count + extra)
        let larger = UnsafeMutableRawPointer.allocate(byteCount: room, alignment: 8)
        unsafe larger.copyMemory(from: base, byteCount: count)
        if !isBorrowed { unsafe base.deallocate() }
        isBorrowed = false
        unsafe self.base = larger
        capacity = room
    }

    @inlinable
    mutating func store<Value: FixedWidthInteger & BitwiseCopyable>(_ value: Value) {
        let size = MemoryLayout<Value>.size
        if capacity &- count < size { grow(for: size) }
        unsafe base.storeBytes(of: value.bigEndian, toByteOffset: length, as: Value.self)
        length &+= size
    }

    /// Writes one byte.
    @inlinable
    public mutating func writeByte(_ value: UInt8) { store(value) }

    /// Writes a `boolean`.
    @inlinable
    public mutating func writeBool(_ value: Bool) { store(value ? 1 as UInt8 : 0) }

    /// Writes an `int` of 4 bytes.
    @inlinable
    public mutating func writeInt32(_ value: Int32) { store(value) }

    /// Writes a `long` of 8 bytes.
    @inlinable
    public mutating func writeInt64(_ value: Int64) { store(value) }

    /// Writes bytes without a length.
    @inlinable
    public mutating func writeBytes(_ bytes: RawSpan) {
        let size = bytes.byteCount
        if size == 0 { return }
        if capacity &- count < size { grow(for: size) }
        // There is room for `size` bytes now, and the source never overlaps the buffer.
        unsafe bytes.withUnsafeBytes { source in
            guard let from = source.baseAddress else { return }
            unsafe (base + count).copyMemory(from: from, byteCount: size)
        }
        length &+= size
    }

    /// Writes bytes without a length.
    @inlinable
    public mutating func writeBytes(_ bytes: [UInt8]) { writeBytes(bytes.rawSpan) }

    /// Writes a `buffer`; nil is written as null, which differs from an empty buffer.
    @inlinable
    public mutating func writeBuffer(_ bytes: [UInt8]?) {
        guard let bytes else { return writeInt32(-1) }
        writeInt32(Int32(bytes.count))
        writeBytes(bytes.rawSpan)
    }

    /// Writes a `buffer` or `ustring` from bytes in place.
    @inlinable
    public mutating func writeBuffer(_ bytes: RawSpan) {
        writeInt32(Int32(bytes.byteCount))
        writeBytes(bytes)
    }

    /// Writes a `ustring`; nil is written as null.
    @inlinable
    public mutating func writeString(_ string: ByteString?) { writeBuffer(string?.bytes) }

    /// Begins a frame: reserves space for its length and returns the offset of that space.
    @inlinable
    public mutating func beginFrame() -> Int {
        let start = count
        writeInt32(0)
        return start
    }

    /// Ends the frame that began at `start`: writes its length, which does not include the length
    /// field.
    ///
    /// Callers keep frames far below 2 GiB. For a larger frame the length is the highest possible
    /// value, and nothing traps.
    @inlinable
    public mutating func endFrame(_ start: Int) {
        replaceInt32(at: start, with: Int32(clamping: count &- start &- 4))
    }

    /// Overwrites the `int` at `offset`.
    @inlinable
    public mutating func replaceInt32(at offset: Int, with value: Int32) {
        precondition(offset >= 0 && offset + 4 <= count, "replacing outside of what was written")
        unsafe base.storeBytes(of: value.bigEndian, toByteOffset: offset, as: Int32.self)
    }

    /// A view of the written bytes, without a copy.
    @inlinable
    public var bytes: RawSpan {
        @_lifetime(borrow self)
        get {
            let span = unsafe RawSpan(_unsafeStart: base, byteCount: count)
            return unsafe _overrideLifetime(span, borrowing: self)
        }
    }

    /// Returns the bytes that `body` writes.
    ///
    /// They are written in place, and copied only if there are more than `capacity`.
    public static func bytes(capacity: Int, _ body: (inout JuteWriter) -> Void) -> [UInt8] {
        var excess: [UInt8]?
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: capacity) { memory, count in
            // An array without capacity has no memory.
            var writer =
                unsafe memory.baseAddress.map {
                    unsafe JuteWriter(
                        borrowing: UnsafeMutableRawPointer($0), capacity: memory.count)
                } ?? JuteWriter()
            body(&writer)
            if writer.isBorrowed { count = writer.count } else { excess = writer.copyBytes() }
        }
        return excess ?? bytes
    }

    /// Returns a copy of the written bytes.
    @inlinable
    public func copyBytes() -> [UInt8] { Array(copying: bytes) }
}

// Only this value owns the memory, and the memory moves with it.
extension JuteWriter: @unchecked Sendable {}
