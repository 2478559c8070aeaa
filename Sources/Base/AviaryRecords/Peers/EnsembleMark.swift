public import AviaryJute

/// The name of the sender's ensemble, after the end of a message between servers.
///
/// Apache ZooKeeper's servers ignore the bytes after a message, and send no such mark. So a missing
/// name proves nothing, but a different name shows that the sender belongs to another ensemble.
public enum EnsembleMark {
    /// "AVRY".
    private static let magic: Int32 = 0x4156_5259
    /// The longest name in bytes.
    private static let sizeMax = 256

    /// Writes the name, if there is one.
    public static func write(_ ensemble: ByteString?, to writer: inout JuteWriter) {
        guard let ensemble, ensemble.bytes.count <= sizeMax else { return }
        writer.writeInt32(magic)
        writer.writeBuffer(ensemble.bytes)
    }

    /// Reads the name after a message; nil if there is none.
    public static func read(from reader: inout JuteReader) -> ByteString? {
        guard reader.remaining >= 8, (try? reader.readInt32()) == magic,
            let name = (try? reader.readBuffer()) ?? nil, !name.isEmpty, name.count <= sizeMax
        else { return nil }
        return ByteString(name)
    }
}
