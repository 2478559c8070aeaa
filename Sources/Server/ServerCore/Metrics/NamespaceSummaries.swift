// The bytes read and written below each top-level znode. Every request needs a look-up, so the
// table uses a hash of the first name in the path and creates no key.

import AviaryJute

/// The summaries by the first name of a path.
struct NamespaceSummaries {
    /// The most names.
    ///
    /// Clients choose the names, so there must be a limit; further names are not recorded.
    static let countMax = 1000

    private struct Entry {
        let name: ByteString
        var summary = Summary(hasPercentiles: false, keepsSamples: false)
    }

    /// The index in `entries` by hash.
    ///
    /// Names with the same 64-bit hash share their figures.
    private var places: [UInt64: Int] = [:]
    private var entries: [Entry] = []
    /// The last entry used, because successive requests are mostly about the same name.
    private var last: (hash: UInt64, place: Int) = (0, -1)

    /// Records a request for `path`.
    ///
    /// The root belongs to no name.
    mutating func record(_ path: RawSpan, _ value: Int) {
        let end = NamespaceSummaries.end(of: path)
        guard end > 1 else { return }
        let hash = NamespaceSummaries.hash(path, end)
        if last.place >= 0, last.hash == hash {
            return entries[last.place].summary.record(Int64(value))
        }
        guard let place = places[hash] ?? add(path, end, hash) else { return }
        last = (hash, place)
        entries[place].summary.record(Int64(value))
    }

    private mutating func add(_ path: RawSpan, _ end: Int, _ hash: UInt64) -> Int? {
        guard entries.count < NamespaceSummaries.countMax else { return nil }
        let name = Array(copying: path.extracting(1..<end))
        entries.append(Entry(name: ByteString(name)))
        places[hash] = entries.count - 1
        return entries.count - 1
    }

    /// Returns the end of the first name, which begins after the first slash.
    private static func end(of path: RawSpan) -> Int {
        var end = 1
        while end < path.byteCount, path.unsafeLoadByte(end) != UInt8(ascii: "/") { end += 1 }
        return min(end, path.byteCount)
    }

    /// Returns the FNV-1a hash of the first name.
    private static func hash(_ path: RawSpan, _ end: Int) -> UInt64 {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for offset in 1..<end {
            hash = (hash ^ UInt64(path.unsafeLoadByte(offset))) &* 0x100_0000_01b3
        }
        return hash
    }

    /// The current values, with ascending names.
    var readings: [(name: ByteString, reading: SummaryReading)] {
        entries.map { ($0.name, $0.summary.reading) }.sorted { $0.0 < $1.0 }
    }
}

extension RawSpan {
    /// Returns the byte at an offset that the caller has checked.
    @inline(__always)
    fileprivate func unsafeLoadByte(_ offset: Int) -> UInt8 {
        unsafe unsafeLoad(fromUncheckedByteOffset: offset, as: UInt8.self)
    }
}
