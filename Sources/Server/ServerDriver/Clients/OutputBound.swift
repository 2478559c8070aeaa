import ServerCore

/// Limits the unsent output of all clients together.
///
/// Each connection has its own limit, but a thousand connections at that limit would need more
/// memory than a machine has.
struct OutputBound {
    /// The least unsent output of a connection that counts.
    private static let countedSizeMin = 64 << 10

    var sizeMax: Int
    private(set) var size = 0
    private var sizes: [ConnectionID: Int] = [:]

    init(sizeMax: Int) { self.sizeMax = sizeMax }

    /// Records how much unsent output a connection has now.
    mutating func update(_ id: ConnectionID, unsent: Int) {
        if unsent >= OutputBound.countedSizeMin {
            size += unsent - (sizes.updateValue(unsent, forKey: id) ?? 0)
        } else if size > 0 {
            size -= sizes.removeValue(forKey: id) ?? 0
        }
    }

    /// The connection to close: the newest of those with the most; nil within the limit.
    var greediest: ConnectionID? {
        size > sizeMax ? sizes.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key : nil
    }
}
