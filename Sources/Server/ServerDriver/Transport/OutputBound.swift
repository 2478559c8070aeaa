/// Limits the unsent output of all clients together, and closes the connections with the most when
/// it is too much.
///
/// Each connection has its own limit, but a thousand connections at that limit would need more
/// memory than a machine has. A write counts if it is large, or if earlier output is still unsent.
/// Other writes stay below the size at which a channel is no longer writable.
///
/// The class is confined to the event loop.
final class OutputBound {
    /// The smallest write that counts on a connection that is writable.
    static let countedSizeMin = 64 << 10

    private let sizeMax: Int
    private var size = 0
    private var handlers: [ObjectIdentifier: ClientHandler] = [:]

    init(sizeMax: Int) { self.sizeMax = sizeMax }

    /// Records new unsent output.
    ///
    /// Above the limit, the connections with the most unsent output are closed until the rest fits.
    func added(_ count: Int, to handler: ClientHandler) {
        size += count
        handlers[ObjectIdentifier(handler)] = handler
        while size > sizeMax, let greediest = handlers.values.max(by: ClientHandler.owesLess) {
            greediest.cutOff(leavingUnread: size)
        }
    }

    /// Records output that was sent or discarded.
    ///
    /// `isAll` means that this client has none left.
    func removed(_ count: Int, from handler: ClientHandler, isAll: Bool) {
        size -= count
        if isAll { handlers[ObjectIdentifier(handler)] = nil }
    }
}
