import AviaryRecords

/// Repeats old election messages on new connections.
///
/// A server sends its last message again after it has reconnected, because it cannot know whether
/// the message arrived. The echo repeats any of the last few messages, to test that peers tolerate
/// stale notifications.
struct ElectionEcho {
    private struct Way: Hashable {
        var from: Int
        var to: Int
    }

    private static let keptCount = 5

    private var random: SeededGenerator
    private let isOn: Bool
    /// The last messages in each direction, the oldest first.
    private var said: [Way: [[UInt8]]] = [:]
    /// The connection of the last message in each direction.
    private var links: [Way: SimulatedNetwork.End] = [:]
    /// The number of repeated messages.
    private(set) var count = 0

    init(random: SeededGenerator) {
        self.random = random
        self.isOn = self.random.chance(1, in: 2)
    }

    /// Returns the frames to send instead of `bytes`: on a new connection, old messages may come
    /// first.
    mutating func frames(
        _ bytes: [UInt8], on end: SimulatedNetwork.End, from: Int, to: Int?
    ) -> [[UInt8]] {
        // Repeat only notifications. They begin with their length, a greeting with a negative
        // number.
        guard isOn, let to, bytes.first == 0 else { return [bytes] }
        let way = Way(from: from, to: to)
        var frames: [[UInt8]] = []
        if links.updateValue(end, forKey: way) != end {
            for old in said[way] ?? [] where random.chance(1, in: 3) { frames.append(old) }
            count += frames.count
        }
        said[way, default: []].append(bytes)
        if said[way]?.count ?? 0 > ElectionEcho.keptCount { said[way]?.removeFirst() }
        return frames + [bytes]
    }

    /// Forgets the messages from and to a crashed server.
    ///
    /// The other servers repeat their last message to it themselves.
    mutating func forget(_ host: Int) {
        said = said.filter { $0.key.from != host && $0.key.to != host }
        links = links.filter { $0.key.from != host }
    }
}
