package import AviaryJute

/// The first epoch of a recovered ensemble, at the very end of LEADERINFO.
///
/// Apache ZooKeeper and older releases do not read so far.
package enum RecoveryMark {
    /// No name of an ensemble has these bytes: they are not ASCII.
    private static let magic = Int32(bitPattern: 0xA5B6_C2D9)

    /// Writes the epoch, unless it is zero.
    package static func write(_ epoch: Epoch, to writer: inout JuteWriter) {
        guard epoch > .zero else { return }
        writer.writeInt32(magic)
        writer.writeInt32(epoch.rawValue)
    }

    /// Reads the epoch at the end of the data of LEADERINFO; zero if there is none.
    package static func read(atEndOf data: [UInt8]) -> Epoch {
        let end = Array(data.dropFirst(4).suffix(8))
        var reader = JuteReader(end.rawSpan)
        guard (try? reader.readInt32()) == magic, let epoch = try? reader.readInt32() else {
            return .zero
        }
        return max(Epoch(epoch), .zero)
    }
}
