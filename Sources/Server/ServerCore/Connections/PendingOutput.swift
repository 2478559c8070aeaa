/// The connections with replies that the driver has not taken yet.
struct PendingOutput {
    /// Each connection with output, once.
    private(set) var connections: [Connection] = []
    /// The bytes of replies since the driver last took output, over all connections.
    private(set) var byteCount = 0

    @inline(__always)
    var isEmpty: Bool { connections.isEmpty }

    /// Notes that a connection has output.
    @inline(__always)
    mutating func mark(_ connection: Connection) {
        guard !connection.isDirty else { return }
        connection.isDirty = true
        connections.append(connection)
    }

    /// Counts the bytes of a reply.
    @inline(__always)
    mutating func add(bytes: Int) { byteCount += bytes }

    /// Takes off the bytes of replies that were discarded.
    mutating func discard(bytes: Int) { byteCount -= bytes }

    /// Starts again, because the driver has taken everything.
    mutating func taken() {
        connections.removeAll(keepingCapacity: true)
        byteCount = 0
    }
}
