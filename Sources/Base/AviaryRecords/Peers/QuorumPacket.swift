public import AviaryJute

/// A packet between a leader and a learner, on the quorum port.
public struct QuorumPacket: Equatable, Sendable {
    /// The type of a packet.
    public struct Kind: RawRepresentable, Hashable, Sendable {
        /// The number of the type: 32 bits on the wire.
        public var rawValue: Int32
        /// Makes a type from its number.
        public init(rawValue: Int32) { self.rawValue = rawValue }
        init(_ rawValue: Int32) { self.rawValue = rawValue }

        /// REQUEST: a learner forwards a write or a sync of a client.
        public static let request = Kind(1)
        /// PROPOSAL: the leader proposes a transaction.
        public static let proposal = Kind(2)
        /// ACK: a learner has a proposal, or the history before NEWLEADER, on disk.
        public static let ack = Kind(3)
        /// COMMIT: a proposal is committed.
        public static let commit = Kind(4)
        /// PING: the leader tests a learner, and the learner answers with its active sessions.
        public static let ping = Kind(5)
        /// REVALIDATE: a learner asks whether a session may move to it, and the leader answers.
        public static let revalidate = Kind(6)
        /// SYNC: the leader answers a forwarded sync.
        public static let sync = Kind(7)
        /// INFORM: the leader sends a committed transaction to an observer.
        public static let inform = Kind(8)
        /// COMMITANDACTIVATE: a new configuration is committed and in force.
        public static let commitAndActivate = Kind(9)
        /// NEWLEADER: the leader's history is complete.
        public static let newLeader = Kind(10)
        /// FOLLOWERINFO: a follower introduces itself.
        public static let followerInfo = Kind(11)
        /// UPTODATE: the leader is established, and the learner may serve clients.
        public static let upToDate = Kind(12)
        /// DIFF: the learner keeps its history and gets what it lacks.
        public static let diff = Kind(13)
        /// TRUNC: the learner cuts its log.
        public static let truncate = Kind(14)
        /// SNAP: the learner gets a snapshot.
        public static let snapshot = Kind(15)
        /// OBSERVERINFO: an observer introduces itself.
        public static let observerInfo = Kind(16)
        /// LEADERINFO: the leader offers its epoch.
        public static let leaderInfo = Kind(17)
        /// ACKEPOCH: a learner promises the leader's epoch and reports its history.
        public static let ackEpoch = Kind(18)
        /// INFORMANDACTIVATE: like COMMITANDACTIVATE, with the transaction, for an observer.
        public static let informAndActivate = Kind(19)

        // Only Aviary sends these, and only while all voters know heartbeats.

        /// The answers to heartbeats are late by the milliseconds in the zxid; 0 if that has ended.
        package static let delay = Kind(100)
        /// The leader resigns, and names its successor as in COMMITANDACTIVATE.
        package static let resignation = Kind(101)

        /// The leader asks a follower for its `MemoryReport`, and the follower answers.
        ///
        /// Apache ZooKeeper is not asked, and earlier releases ignore the question.
        package static let memory = Kind(102)
    }

    /// The type of the packet.
    public var kind: Kind
    /// A zxid whose meaning depends on the type.
    public var zxid: Zxid
    /// The data, whose meaning depends on the type; nil for null.
    public var data: [UInt8]?
    /// The identities of the client, in a REQUEST only.
    public var identities: [Identity]?

    /// Makes a packet.
    public init(
        _ kind: Kind, zxid: Zxid, data: [UInt8]? = nil, identities: [Identity]? = nil
    ) {
        self.kind = kind
        self.zxid = zxid
        self.data = data
        self.identities = identities
    }

    /// Reads one packet.
    ///
    /// Packets have no length prefix, so `.truncated` means that more bytes are needed.
    ///
    /// Throws `.unreasonableLength` for a length beyond the limit, without waiting for its bytes.
    public init(from reader: inout JuteReader, dataSizeMax: Int) throws(JuteError) {
        self.kind = Kind(rawValue: try reader.readInt32())
        self.zxid = Zxid(try reader.readInt64())
        var probe = reader
        let length = Int(try probe.readInt32())
        guard length >= -1, length <= dataSizeMax else { throw .unreasonableLength(length) }
        self.data = try reader.readBuffer()
        self.identities = try QuorumPacket.readIdentities(from: &reader, sizeMax: dataSizeMax)
    }

    private static func readIdentities(
        from reader: inout JuteReader, sizeMax: Int
    ) throws(JuteError) -> [Identity]? {
        let count = Int(try reader.readInt32())
        if count == -1 { return nil }
        guard count >= 0, count <= 10_000 else { throw .unreasonableLength(count) }
        var identities: [Identity] = []
        for _ in 0..<count {
            var probe = reader
            let length = Int(try probe.readInt32())
            guard length >= -1, length <= sizeMax else { throw .unreasonableLength(length) }
            guard let identity = try Identity.read(from: &reader) else { throw .invalidValue }
            identities.append(identity)
        }
        return identities
    }

    /// Writes the packet.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt32(kind.rawValue)
        writer.writeInt64(zxid.rawValue)
        writer.writeBuffer(data)
        guard let identities else { return writer.writeInt32(-1) }
        writer.writeInt32(Int32(identities.count))
        for identity in identities { identity.write(to: &writer) }
    }
}

/// The data of FOLLOWERINFO and OBSERVERINFO, with which a learner introduces itself.
public struct LearnerInfo: Equatable, Sendable {
    /// The protocol version of all servers since 3.4.
    public static let protocolVersion: Int32 = 0x10000
    /// The protocol version of a server that can read members with a port for TLS.
    ///
    /// Apache ZooKeeper up to 3.10 sends `protocolVersion` in any case, and its leaders treat a
    /// higher version as the same.
    public static let versionWithSecureClients: Int32 = 0x10001

    /// The protocol version of a server that also reads heartbeats; see `SignOfLife`.
    public static let versionWithSignsOfLife: Int32 = 0x10002

    /// The id of the learner.
    public var server: ServerID
    /// The protocol version of the learner.
    public var protocolVersion: Int32
    /// The version of the learner's committed configuration.
    public var configVersion: Int64
    /// The name of the learner's ensemble; nil if the learner sent none.
    public var ensemble: ByteString?
    /// The learner's memory in bytes; nil if it has no limit, or sent none.
    package var memoryLimit: Int?

    /// "AMEM", before the memory limit.
    private static let memoryMark: Int32 = 0x414D_454D

    /// Makes an introduction.
    public init(
        server: ServerID, protocolVersion: Int32 = LearnerInfo.protocolVersion,
        configVersion: Int64, ensemble: ByteString? = nil
    ) {
        self.server = server
        self.protocolVersion = protocolVersion
        self.configVersion = configVersion
        self.ensemble = ensemble
    }

    /// Reads 20 bytes, or 12 from servers without configuration versions, and then the ensemble.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.server = ServerID(try reader.readInt64())
        self.protocolVersion = try reader.readInt32()
        self.configVersion = reader.remaining >= 8 ? try reader.readInt64() : 0
        self.ensemble = EnsembleMark.read(from: &reader)
        if reader.remaining >= 12, try reader.readInt32() == Self.memoryMark {
            let limit = Int(try reader.readInt64())
            self.memoryLimit = limit > 0 ? limit : nil
        }
    }

    /// Writes 20 bytes and then the ensemble.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt64(server.rawValue)
        writer.writeInt32(protocolVersion)
        writer.writeInt64(configVersion)
        guard let memoryLimit else { return EnsembleMark.write(ensemble, to: &writer) }
        // All releases read an empty name as none.
        EnsembleMark.write(ensemble ?? "", to: &writer)
        writer.writeInt32(Self.memoryMark)
        writer.writeInt64(Int64(memoryLimit))
    }
}

/// A client's write or sync, as a learner forwards it to the leader.
public struct ForwardedRequest: Equatable, Sendable {
    /// The session of the client.
    public var session: SessionID
    /// The xid of the client's request.
    public var cxid: Xid
    /// The type of the request.
    public var type: OpCode
    /// The body of the request, as the client sent it.
    public var body: [UInt8]
    /// The identities of the client.
    public var identities: [Identity]

    /// Makes a forwarded request.
    public init(
        session: SessionID, cxid: Xid, type: OpCode, body: [UInt8], identities: [Identity]
    ) {
        self.session = session
        self.cxid = cxid
        self.type = type
        self.body = body
        self.identities = identities
    }

    /// The request as a REQUEST packet.
    public var packet: QuorumPacket {
        let data = JuteWriter.bytes(capacity: 16 + body.count) { writer in
            writer.writeInt64(session.rawValue)
            writer.writeInt32(cxid.rawValue)
            writer.writeInt32(type.rawValue)
            writer.writeBytes(body)
        }
        return QuorumPacket(
            .request, zxid: .none, data: data,
            identities: identities.isEmpty ? nil : identities)
    }

    /// Reads the request in a REQUEST packet.
    public init(packet: QuorumPacket) throws(JuteError) {
        guard let data = packet.data else { throw .invalidValue }
        var reader = JuteReader(data.rawSpan)
        self.session = SessionID(try reader.readInt64())
        self.cxid = Xid(try reader.readInt32())
        self.type = OpCode(rawValue: try reader.readInt32())
        self.body = try reader.readBytes(count: reader.remaining)
        self.identities = packet.identities ?? []
    }
}
