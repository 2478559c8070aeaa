import AviaryRecords

/// The content of a file as the running server reads it, and as it would survive a crash.
///
/// Logs are long and grow at their end, so the durable content is not stored separately. It is the
/// current content without the changes since the last sync.
final class SimulatedFile {
    /// A change of a file.
    enum Change {
        case write(offset: Int, bytes: [UInt8])
        case truncate(size: Int)
    }

    /// A change that is not synced yet, with the data it replaced.
    private struct Pending {
        var change: Change
        var formerSize: Int
        /// The replaced bytes, which began at `formerStart`.
        var former: [UInt8]
        var formerStart: Int
    }

    private static let sectorSize = 512

    /// The content that the running server reads.
    private(set) var content: [UInt8] = []
    private var pending: [Pending] = []
    /// The durable content, if it is not simply `content` without the `pending` changes.
    private var synced: [UInt8]?
    /// Changes whose sync failed.
    ///
    /// Their pages stay in the cache as clean ones: reads show them, and no later sync writes them.
    private var forgotten: [Change] = []

    /// Creates an empty file.
    init() {}

    /// Creates a copy of a file, with its unsynced changes.
    init(copying other: SimulatedFile) {
        content = other.content
        pending = other.pending
        synced = other.synced
        forgotten = other.forgotten
    }

    /// The content that survives every crash.
    var durableContent: [UInt8] {
        if let synced { return synced }
        var survivor = content
        for change in pending.reversed() {
            Self.apply(.truncate(size: change.formerSize), to: &survivor)
            Self.apply(.write(offset: change.formerStart, bytes: change.former), to: &survivor)
        }
        return survivor
    }
    /// Whether the current content survives every crash.
    var isDurable: Bool { pending.isEmpty && forgotten.isEmpty }
    /// The number of bytes that the simulation stores for this file.
    var keptSize: Int {
        let changes = forgotten + pending.map(\.change)
        return changes.reduce(content.count + (synced?.count ?? 0)) {
            if case .write(_, let bytes) = $1 { $0 + bytes.count } else { $0 }
        } + pending.reduce(0) { $0 + $1.former.count }
    }

    func apply(_ change: Change) {
        let (start, end) =
            switch change {
            case .write(let offset, let bytes): (offset, offset + bytes.count)
            case .truncate(let size): (size, max(size, content.count))
            }
        let lost = (start..<end).clamped(to: content.indices)
        pending.append(
            Pending(
                change: change, formerSize: content.count, former: Array(content[lost]),
                formerStart: lost.lowerBound))
        Self.apply(change, to: &content)
    }

    func sync() {
        if forgotten.isEmpty {
            synced = nil
        } else if var survivor = synced.take() {
            for change in pending { Self.apply(change.change, to: &survivor) }
            synced = survivor
        }
        pending.removeAll()
    }

    func failSync() {
        guard !pending.isEmpty else { return }
        synced = durableContent
        forgotten += pending.map(\.change)
        pending.removeAll()
    }

    /// Drops the clean pages from the cache, so that reads show what a failed sync has left on the disk.
    func evict(_ random: inout SeededGenerator) {
        if !forgotten.isEmpty, pending.isEmpty { crash(&random) }
    }

    /// Changes bytes on the disk itself, like a defect of the disk.
    func damage(at offset: Int, xor mask: UInt8) {
        var durable = durableContent
        guard durable.indices.contains(offset), content.indices.contains(offset) else { return }
        durable[offset] ^= mask
        content[offset] ^= mask
        // The pending changes cannot be undone correctly any more, so store the durable content.
        if !isDurable { synced = durable }
    }

    /// Simulates a power failure.
    ///
    /// Any part of the unsynced changes may survive.
    func crash(_ random: inout SeededGenerator) {
        let changes = forgotten + pending.map(\.change)
        var survivor = durableContent
        forgotten.removeAll()
        pending.removeAll()
        synced = nil
        switch random.below(4) {
        case 0: break
        case 1: for change in changes { Self.apply(change, to: &survivor) }
        case 2: Self.keepBeginning(of: changes, in: &survivor, &random)
        default: Self.keepSectors(of: changes, in: &survivor, &random)
        }
        content = survivor
    }

    /// Keeps some complete changes, and a part of the next one.
    private static func keepBeginning(
        of changes: [Change], in survivor: inout [UInt8], _ random: inout SeededGenerator
    ) {
        guard !changes.isEmpty else { return }
        let kept = random.below(changes.count)
        for change in changes[..<kept] { apply(change, to: &survivor) }
        switch changes[kept] {
        case .truncate: break
        case .write(let offset, let bytes):
            let part = Array(bytes.prefix(random.below(bytes.count + 1)))
            if random.chance(1, in: 2), offset + bytes.count > survivor.count {
                // The file already has its new size, with zeros in place of the missing bytes.
                apply(.truncate(size: offset + bytes.count), to: &survivor)
            }
            apply(.write(offset: offset, bytes: part), to: &survivor)
        }
    }

    /// Keeps any sectors of any changes.
    private static func keepSectors(
        of changes: [Change], in survivor: inout [UInt8], _ random: inout SeededGenerator
    ) {
        for change in changes {
            guard case .write(let offset, let bytes) = change else {
                if random.chance(1, in: 2) { apply(change, to: &survivor) }
                continue
            }
            if offset + bytes.count > survivor.count, random.chance(3, in: 4) {
                apply(.truncate(size: offset + bytes.count), to: &survivor)
            }
            var position = offset
            let end = min(offset + bytes.count, survivor.count)
            while position < end {
                let boundary = min((position / sectorSize + 1) * sectorSize, end)
                if random.chance(1, in: 2) {
                    survivor.replaceSubrange(
                        position..<boundary, with: bytes[(position - offset)..<(boundary - offset)])
                }
                position = boundary
            }
        }
    }

    private static func apply(_ change: Change, to image: inout [UInt8]) {
        switch change {
        case .truncate(let size):
            if size < image.count {
                image.removeLast(image.count - size)
            } else {
                image += repeatElement(0, count: size - image.count)
            }
        case .write(let offset, let bytes):
            if image.isEmpty, offset == 0 {
                image = bytes
                return
            }
            if image.count < offset { apply(.truncate(size: offset), to: &image) }
            let overlap = min(image.count - offset, bytes.count)
            if overlap > 0 {
                image.replaceSubrange(offset..<(offset + overlap), with: bytes[..<overlap])
            }
            image += bytes[overlap...]
        }
    }
}
