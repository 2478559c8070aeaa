import AviaryJute
package import AviaryRecords

/// A snapshot file as bytes in memory, to send it to other programs and to receive it.
package enum SnapshotImage {
    /// Returns the bytes of a snapshot file with `body`.
    package static func make(body: [UInt8], trailer: SnapshotTrailer) -> [UInt8] {
        make(slices: [body], trailer: trailer)
    }

    /// Returns the bytes of a snapshot file whose body has these parts.
    package static func make(slices: [[UInt8]], trailer: SnapshotTrailer) -> [UInt8] {
        let size = slices.reduce(SnapshotFormat.header.count) { $0 + $1.count }
        var image = JuteWriter(capacity: size + SnapshotFormat.trailerSizeMax)
        image.writeBytes(SnapshotFormat.header)
        for slice in slices { image.writeBytes(slice) }
        var adler = Adler32()
        var summed = 0
        seal(&image, &adler, &summed)
        if let digest = trailer.digest {
            image.writeInt64(digest.zxid.rawValue)
            image.writeInt32(digest.version)
            image.writeInt64(Int64(bitPattern: digest.digest))
            seal(&image, &adler, &summed)
        }
        if let lastZxid = trailer.lastZxid {
            image.writeInt64(lastZxid.rawValue)
            seal(&image, &adler, &summed)
        }
        return image.copyBytes()
    }

    private static func seal(_ image: inout JuteWriter, _ adler: inout Adler32, _ summed: inout Int)
    {
        adler.update(image.bytes.extracting(summed..<image.count))
        summed = image.count
        image.writeInt64(adler.long)
        image.writeBytes(SnapshotFormat.sealEnd)
    }

    /// Reads the bytes of a snapshot file into a sink, and checks all seals.
    ///
    /// After an error the sink holds only a part, and must be reset.
    package static func read(
        _ bytes: RawSpan, into sink: inout some SnapshotSink
    ) throws(StorageError) -> SnapshotTrailer {
        var source: any ByteSource = MemoryBytes(Array(copying: bytes))
        return try SnapshotFileReader.read(&source, path: "the received snapshot", into: &sink)
    }
}

/// Bytes in memory, read in pieces like a file.
private struct MemoryBytes: ByteSource {
    private var rest: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) { self.rest = bytes[...] }

    mutating func next() throws(StorageError) -> [UInt8] {
        defer { rest = rest.dropFirst(64 << 10) }
        return Array(rest.prefix(64 << 10))
    }
}
