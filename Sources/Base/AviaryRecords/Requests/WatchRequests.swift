public import AviaryJute

// The bodies of requests about watches: to set them again after a reconnect, to add persistent
// ones, to check them and to remove them.

/// The body of setWatches and setWatches2: the watches of a client that has connected again.
public struct SetWatchesRequest: Equatable, Sendable {
    /// The last zxid that the client has seen.
    public var relativeZxid: Zxid
    /// The paths with a data watch, set by a read of an existing znode.
    public var dataWatches: [Path]?
    /// The paths with an exist watch, set while the znode did not exist.
    public var existWatches: [Path]?
    /// The paths with a child watch.
    public var childWatches: [Path]?
    /// The paths with a persistent watch, for setWatches2 only.
    public var persistentWatches: [Path]?
    /// The paths with a persistent recursive watch, for setWatches2 only.
    public var recursiveWatches: [Path]?

    /// Makes a request; without the last two lists it is a setWatches.
    public init(
        relativeZxid: Zxid, dataWatches: [Path]?, existWatches: [Path]?, childWatches: [Path]?,
        persistentWatches: [Path]? = [], recursiveWatches: [Path]? = []
    ) {
        self.relativeZxid = relativeZxid
        self.dataWatches = dataWatches
        self.existWatches = existWatches
        self.childWatches = childWatches
        self.persistentWatches = persistentWatches
        self.recursiveWatches = recursiveWatches
    }

    /// Reads the body of a setWatches, or of a setWatches2 if `hasPersistent`.
    public init(
        from reader: inout JuteReader, hasPersistent: Bool = false
    ) throws(JuteError) {
        self.relativeZxid = Zxid(try reader.readInt64())
        self.dataWatches = try reader.readPaths()
        self.existWatches = try reader.readPaths()
        self.childWatches = try reader.readPaths()
        self.persistentWatches = hasPersistent ? try reader.readPaths() : []
        self.recursiveWatches = hasPersistent ? try reader.readPaths() : []
    }

    /// Writes the body of a setWatches, or of a setWatches2 if `hasPersistent`.
    public func write(to writer: inout JuteWriter, hasPersistent: Bool = false) {
        writer.writeInt64(relativeZxid.rawValue)
        writer.writePaths(dataWatches)
        writer.writePaths(existWatches)
        writer.writePaths(childWatches)
        guard hasPersistent else { return }
        writer.writePaths(persistentWatches)
        writer.writePaths(recursiveWatches)
    }
}

/// The body of addWatch, which adds a persistent watch.
public struct AddWatchRequest: Equatable, Sendable {
    /// The range of a persistent watch.
    public enum Mode: Int32, Sendable {
        /// Watches the znode and the list of its children.
        case persistent = 0
        /// Watches the znode and everything below it.
        case recursive = 1
    }

    /// The path to watch; nil for null.
    public var path: Path?
    /// The raw value of a `Mode`, or an unknown number from the client.
    public var mode: Int32

    /// Makes a request to watch `path`.
    public init(path: Path?, mode: Mode) {
        self.path = path
        self.mode = mode.rawValue
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.path = try reader.readOptionalPath()
        self.mode = try reader.readInt32()
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeBuffer(path?.bytes)
        writer.writeInt32(mode)
    }
}

/// The body of checkWatches and removeWatches: some watches of the client on a path.
public struct WatchSelectionRequest: Equatable, Sendable {
    /// The kinds of watches on a path.
    public enum Selection: Int32, Sendable {
        /// Child watches, which fire once.
        case children = 1
        /// Data and exist watches, which fire once.
        case data = 2
        /// All watches.
        case any = 3
        /// The persistent watch.
        case persistent = 4
        /// The persistent recursive watch.
        case recursive = 5
    }

    /// The watched path; nil for null.
    public var path: Path?
    /// The raw value of a `Selection`, or an unknown number from the client.
    public var type: Int32

    /// Makes a request for the watches on `path`.
    public init(path: Path?, selection: Selection) {
        self.path = path
        self.type = selection.rawValue
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.path = try reader.readOptionalPath()
        self.type = try reader.readInt32()
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeBuffer(path?.bytes)
        writer.writeInt32(type)
    }
}
