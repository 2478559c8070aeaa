import AviaryJute
import AviaryRecords
import Storage

// Defects of disks, only where a reader can detect them.
//
// Damage in the last record of a log looks like a torn record, and a changed digit in an epoch file
// looks like another epoch.

extension SimulatedFileSystem {
    /// A part of a file in which a reader can detect damage.
    struct Exposure {
        var path: String
        var content: CrashPoint.Content
        var range: Range<Int>
    }

    /// All parts of files in which a reader can detect damage.
    var exposures: [Exposure] {
        var exposures: [Exposure] = []
        for path in durablePaths {
            let content = CrashPoint.Content(of: path)
            guard let bytes = durableContent(of: path), !bytes.isEmpty else { continue }
            switch content {
            case .log:
                let end = SimulatedFileSystem.lastRecord(of: bytes)
                if end > 0 { exposures.append(Exposure(path: path, content: .log, range: 0..<end)) }
            case .snapshot, .acceptedEpoch, .currentEpoch:
                exposures.append(
                    Exposure(path: path, content: content, range: 0..<bytes.count))
            case .configuration, .backup, .members, .proposal, .former, .other: break
            }
        }
        return exposures
    }

    /// Returns where the last complete record of a log begins; 0 if there is none.
    ///
    /// A reader cannot distinguish damage after this point from the effects of a crash.
    private static func lastRecord(of log: [UInt8]) -> Int {
        let (header, prefix, overhead) = (16, 12, 13)
        var (last, position) = (0, header)
        func number(_ bytes: Range<Int>) -> Int { log[bytes].reduce(0) { $0 << 8 | Int($1) } }
        while position + prefix <= log.count {
            let checksum = number(position..<position + 8)
            let length = number(position + 8..<position + prefix)
            guard length > 0, position + length + overhead <= log.count else { break }
            let end = position + prefix + length
            if log[end] == UInt8(ascii: "B"),
                Adler32.checksum(log.rawSpan.extracting(position + prefix..<end)) == checksum
            {
                last = position
            }
            position = end + 1
        }
        return last
    }

    /// Writes `bytes` to a wrong place instead of `path`, if a misdirected write is due; returns
    /// true then.
    ///
    /// Only writes of snapshots and epoch files are misdirected. Missing records of a log would
    /// look like the effect of a crash.
    func leadAstray(_ bytes: [UInt8], from path: String) -> Bool {
        guard var random = misdirection else { return false }
        let content = CrashPoint.Content(of: path)
        guard content == .snapshot || content.isEpoch else { return false }
        misdirection = nil
        misdirectionCount += 1
        let sector = 512
        let places = exposures.filter { !$0.content.isEpoch && $0.path != path }
        guard let place = random.pick(places) else { return true }
        let start = place.range.lowerBound + random.below(place.range.count) / sector * sector
        let piece = bytes.prefix(min(sector, place.range.upperBound - start))
        for (offset, byte) in piece.enumerated() {
            guard let old = durableContent(of: place.path)?[start + offset] else { continue }
            damage(place.path, at: Int64(start + offset), xor: old ^ byte)
        }
        return true
    }
}
