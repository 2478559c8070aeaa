import AviaryJute

/// The compression of a snapshot file, which the end of its name shows.
package enum SnapshotCompression: String, CaseIterable, Sendable {
    case gzip = "gz"
    case snappy = "snappy"

    /// The end of the file's name.
    var suffix: String { "." + rawValue }

    /// Returns the compression of the file with this name; nil if it has none.
    init?(of name: String) {
        guard let found = Self.allCases.first(where: { name.hasSuffix($0.suffix) }) else {
            return nil
        }
        self = found
    }
}

/// Compresses the bytes of a snapshot before they are written.
enum SnapshotEncoder: Sendable {
    case plain
    case gzip(GzipEncoder)
    case snappy(SnappyEncoder)

    init(_ compression: SnapshotCompression?) {
        switch compression {
        case nil: self = .plain
        case .gzip: self = .gzip(GzipEncoder())
        case .snappy: self = .snappy(SnappyEncoder())
        }
    }

    /// Adds the next piece, and returns the bytes to write; nil means the piece itself.
    mutating func encode(_ piece: RawSpan) -> [UInt8]? {
        switch self {
        case .plain: return nil
        case .gzip(var encoder):
            self = .plain
            defer { self = .gzip(encoder) }
            return encoder.encode(Array(copying: piece))
        case .snappy(var encoder):
            self = .plain
            defer { self = .snappy(encoder) }
            return encoder.encode(Array(copying: piece))
        }
    }

    /// Ends the stream, and returns the last bytes to write.
    mutating func finish() -> [UInt8] {
        switch self {
        case .plain: return []
        case .gzip(let encoder):
            defer { self = .plain }
            return encoder.finish()
        case .snappy(var encoder):
            defer { self = .plain }
            return encoder.finish()
        }
    }
}
