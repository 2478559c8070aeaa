import AviaryJute
import AviaryMutants
package import AviaryRecords

/// A short description of a whole history: for each epoch, its last transaction and a mark.
///
/// After a majority has lost its disks or gone back to older ones, a second history uses the same zxids
/// again. The mark tells the two apart. It is a hash of the header of the epoch's first transaction, which
/// has the leader's time in milliseconds and a session id. So a start finds the marks in the log, and an
/// election writes no file for them.
///
/// Only one leader proposes in an epoch. Two servers with the same mark therefore have the same
/// transactions in that epoch, as far as both have any, and the same history before it.
package struct EpochMarks: Equatable, Sendable {
    private struct Entry: Equatable {
        var last: Zxid
        let mark: Int64
    }

    /// The most epochs with a mark; older ones become unknown.
    static let countMax = 256
    /// The bytes of a transaction's header.
    private static let headerSize = 32

    /// Nothing is known about the transactions up to this zxid, not even which of them exist.
    package private(set) var unknownThrough: Zxid
    /// The later epochs that have transactions, ascending.
    private var entries: [Entry] = []

    /// Describes a history of which only the end is known.
    package init(unknownThrough zxid: Zxid) { unknownThrough = max(zxid, .zero) }

    /// The end of the history.
    package var last: Zxid { entries.last?.last ?? unknownThrough }

    /// Adds a transaction, unless the history has that zxid already.
    package mutating func append(_ zxid: Zxid, bytes: [UInt8]) {
        let previous = last
        guard zxid > previous else { return }
        // Only standalone servers write in epoch 0, and each of them continues it in its own way.
        if zxid.counter == 1, zxid.epoch > .zero {
            entries.append(Entry(last: zxid, mark: EpochMarks.mark(of: bytes)))
            if entries.count > EpochMarks.countMax { unknownThrough = entries.removeFirst().last }
        } else if zxid == previous.next, !entries.isEmpty {
            entries[entries.count - 1].last = zxid
        } else {
            self = EpochMarks(unknownThrough: zxid)
        }
    }

    /// Returns the marks of the part of this history that ends with `zxid`.
    package func prefix(through zxid: Zxid) -> EpochMarks {
        guard zxid > unknownThrough, zxid.isEpochStart || entry(of: zxid) != nil else {
            return EpochMarks(unknownThrough: zxid)
        }
        var part = self
        part.entries = entries.filter { $0.last.epoch.start < zxid }
            .map { Entry(last: min($0.last, zxid), mark: $0.mark) }
        return part
    }

    /// Returns the FNV-1a hash of a transaction's header.
    private static func mark(of bytes: [UInt8]) -> Int64 {
        let hash = bytes.prefix(headerSize).reduce(0xCBF2_9CE4_8422_2325 as UInt64) {
            ($0 ^ UInt64($1)) &* 0x100_0000_01B3
        }
        return Int64(bitPattern: hash)
    }

    // MARK: Comparisons

    private func entry(of zxid: Zxid) -> Entry? {
        entries.last { $0.last.epoch == zxid.epoch && zxid <= $0.last }
    }

    /// Returns whether this history has the transaction that `other` has at `zxid`; nil if the marks do not
    /// tell.
    func has(_ zxid: Zxid, of other: EpochMarks) -> Bool? {
        guard zxid > unknownThrough, !zxid.isEpochStart else { return nil }
        guard let own = entry(of: zxid) else { return false }
        return other.entry(of: zxid).map { $0.mark == own.mark || Mutant.marksIgnored.isOn }
    }

    /// Returns the last transaction at or before `zxid`; zero if it is unknown.
    func last(through zxid: Zxid) -> Zxid {
        if let entry = entries.last(where: { $0.last.epoch.start < zxid }) {
            return min(entry.last, zxid)
        }
        return unknownThrough <= zxid ? unknownThrough : .zero
    }

    // MARK: Bytes

    /// The form in packets and in the file: `unknownThrough`, and then the end and the mark of each epoch.
    package var bytes: [UInt8] {
        var writer = JuteWriter(capacity: 8 + 16 * entries.count)
        writer.writeInt64(unknownThrough.rawValue)
        for entry in entries {
            writer.writeInt64(entry.last.rawValue)
            writer.writeInt64(entry.mark)
        }
        return writer.copyBytes()
    }

    /// Reads `bytes`; nil if they describe no history.
    package init?(bytes: [UInt8]) {
        var reader = JuteReader(bytes.rawSpan)
        guard let unknown = try? reader.readInt64(), unknown >= 0 else { return nil }
        unknownThrough = Zxid(unknown)
        while reader.remaining > 0 {
            guard entries.count < EpochMarks.countMax, let end = try? reader.readInt64(),
                let mark = try? reader.readInt64(), !Zxid(end).isEpochStart,
                Zxid(end).epoch.start >= last
            else { return nil }
            entries.append(Entry(last: Zxid(end), mark: mark))
        }
    }
}
