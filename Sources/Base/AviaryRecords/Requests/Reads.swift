public import AviaryJute

// The bodies of requests that only read. Servers read them in place, and clients write them.

/// The body of exists, getData, getChildren and getChildren2: a path, and whether to watch it.
public struct WatchableRequest: Equatable, Sendable {
    /// The path of the znode; nil for null.
    public var path: Path?
    /// Whether the client wants a watch on the path.
    public var watch: Bool

    /// Makes a request for `path`.
    public init(path: Path?, watch: Bool) {
        self.path = path
        self.watch = watch
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.path = try reader.readOptionalPath()
        self.watch = try reader.readBool()
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeBuffer(path?.bytes)
        writer.writeBool(watch)
    }
}

extension JuteReader {
    /// Reads a `vector<ustring>` of paths; nil for null.
    ///
    /// A null path in the list is an error.
    public mutating func readPaths() throws(JuteError) -> [Path]? {
        guard let count = try readCount(elementSizeMin: 4) else { return nil }
        var paths: [Path] = []
        paths.reserveCapacity(count)
        for _ in 0..<count { paths.append(try readPath()) }
        return paths
    }
}

extension JuteWriter {
    /// Writes a `vector<ustring>` of paths; nil is written as null.
    public mutating func writePaths(_ paths: [Path]?) {
        guard let paths else { return writeInt32(-1) }
        writeInt32(Int32(paths.count))
        for path in paths { writeBuffer(path.bytes) }
    }
}
