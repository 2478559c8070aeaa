public import AviaryJute

/// The data of a PING that is a heartbeat.
///
/// A leader sends heartbeats only while all voters know them, see
/// `LearnerInfo.versionWithSignsOfLife`. Its other PINGs have no data.
public struct SignOfLife: Equatable, Sendable {
    /// The time in milliseconds within which the next heartbeat follows; 0 if none will follow.
    public var next: Int32

    /// Makes a heartbeat that promises another one within `next` milliseconds.
    public init(next: Int32) { self.next = next }

    /// Reads the data of a PING; nil if it is no heartbeat.
    public init?(data: [UInt8]?) {
        guard let data, data.count == 4 else { return nil }
        var reader = JuteReader(data.rawSpan)
        guard let next = try? reader.readInt32(), next >= 0 else { return nil }
        self.next = next
    }

    /// The data of the PING.
    public var data: [UInt8] {
        var writer = JuteWriter(capacity: 4)
        writer.writeInt32(next)
        return writer.copyBytes()
    }
}

/// A message between voters on the election port: the sender hears nothing from its leader.
///
/// It is shorter than every notification, so a server that does not know it skips it.
public struct Suspicion: Equatable, Sendable {
    /// The size of the message in bytes.
    public static let size = 12

    /// The silent leader.
    public var leader: ServerID
    /// The epoch of that leader.
    public var epoch: Epoch

    /// Makes a message about the leader of an epoch.
    public init(leader: ServerID, epoch: Epoch) {
        self.leader = leader
        self.epoch = epoch
    }

    /// Reads the payload of a frame of the election port; nil if it is another message.
    public init?(payload: [UInt8]) {
        guard payload.count == Suspicion.size else { return nil }
        var reader = JuteReader(payload.rawSpan)
        guard let leader = try? reader.readInt64(), let epoch = try? reader.readInt32() else {
            return nil
        }
        self.leader = ServerID(leader)
        self.epoch = Epoch(epoch)
    }

    /// Writes the payload.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt64(leader.rawValue)
        writer.writeInt32(epoch.rawValue)
    }
}
