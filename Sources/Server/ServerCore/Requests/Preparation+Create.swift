import AviaryJute
import AviaryRecords
import Configuration
import Tree

// All kinds of create. The flags of the request select the kind of znode, and its opcode selects
// the transaction in the log.

extension Preparation {
    mutating func prepareCreate(
        _ request: CreateOperation, _ context: Context
    ) throws(ErrorCode) -> TransactionBody {
        let mode = try CreateMode(
            of: request, extendedTypesEnabled: extendedTypesEnabled)
        if mode.isEphemeral, let refusal = context.ephemeralRefusal { throw refusal }
        guard var path = request.path else { throw .marshallingError }
        // A sequential create of "/" creates a child of the root.
        guard !path.containsNUL, let parentPath = path == .root ? .root : path.parent else {
            throw .badArguments
        }
        let asked = try access.fixUp(request.acl, credentials: context.credentials)
        guard var parent = pending.znode(parentPath, in: context.tree) else { throw .noNode }
        try require(.create, for: mode.isSequential ? nil : path, below: parent, context)
        let sequence = parent.stat.cversion
        if mode.isSequential {
            // The counter stays at its maximum, so every further child would get the same number.
            guard sequence < .max else { throw .badArguments }
            path = path.appending(sequence: sequence)
        }
        guard path.isValid else { throw .badArguments }
        guard pending.znode(path, in: context.tree) == nil else { throw .nodeExists }
        if case .ephemeral = OwnerKind(parent.stat.ephemeralOwner) {
            throw .noChildrenForEphemerals
        }
        let dataCount = request.data?.count ?? 0
        try checkQuota(of: path, bytes: Int64(dataCount), count: 1, context)

        let acl = policy.confined(asked, at: path, for: context.credentials)
        let parentCVersion = sequence &+ 1
        let body = TransactionBody.create(
            CreateTransaction(
                path: path, data: request.data, acl: acl, type: request.type,
                isEphemeral: mode.isEphemeral, parentCVersion: parentCVersion,
                timeToLive: request.type == .createTTL ? request.timeToLive : 0))
        try requireRoom(for: body)
        // Curator creates the parents of its locks as empty containers.
        let isLock = mode.isEphemeral || request.type == .createContainer && dataCount < 64
        try checkMemory(
            of: path, growth: path.bytes.count + dataCount, kind: isLock ? .lock : .data, context)
        let owner = owner(of: request.type, mode, context.session)
        let stat = StatPersisted(
            czxid: context.zxid, mzxid: context.zxid, ctime: context.time, mtime: context.time,
            ephemeralOwner: owner.stored, pzxid: context.zxid)
        parent.childCount += 1
        if parentCVersion > parent.stat.cversion {
            parent.stat.cversion = parentCVersion
            parent.stat.pzxid = context.zxid
        }
        pending.update(parentPath, to: parent, zxid: context.zxid)
        let znode = PendingZnode(
            exists: true, stat: stat,
            content: ContentDigest(path: path, data: request.data), acl: acl, childCount: 0,
            dataCount: dataCount, zxid: context.zxid, digest: 0)
        pending.update(path, to: znode, zxid: context.zxid, growth: znode.memorySize(at: path))
        return body
    }

    /// Returns the kind of znode that the transaction will create.
    ///
    /// The type of the request decides, not its flags.
    private func owner(
        of type: OpCode, _ mode: CreateMode, _ session: SessionID
    ) -> OwnerKind {
        switch type {
        case .createContainer: .container
        case .createTTL: .timeToLive(milliseconds: mode.timeToLive)
        default: mode.isEphemeral ? .ephemeral(session) : .persistent
        }
    }
}

/// The meaning of the flags of a create.
struct CreateMode {
    /// All valid flags.
    static let flags: ClosedRange<Int32> = 0...6

    let isEphemeral: Bool
    let isSequential: Bool
    let timeToLive: Int64

    /// Reads the flags of `request` and checks them against its opcode.
    init(of request: CreateOperation, extendedTypesEnabled: Bool) throws(ErrorCode) {
        let flags = request.flags
        let timeToLive = request.timeToLive
        guard CreateMode.flags.contains(flags) else { throw .badArguments }
        self.isEphemeral = flags == 1 || flags == 3
        self.isSequential = flags == 2 || flags == 3 || flags == 6
        self.timeToLive = timeToLive
        if flags >= 5 {
            guard extendedTypesEnabled else { throw .unimplemented }
            guard timeToLive > 0, timeToLive <= OwnerKind.timeToLiveMillisecondsMax else {
                throw .badArguments
            }
        } else if request.type == .createTTL {
            // Apache ZooKeeper accepts such a request with a negative time to live, and can then
            // never start again.
            throw .badArguments
        }
    }
}

extension Path {
    /// Returns the path with a sequence number of ten characters.
    ///
    /// It has leading zeroes, and a minus sign counts as one of the ten.
    func appending(sequence: Int32) -> Path {
        let digits = Array(String(sequence.magnitude).utf8)
        let sign: [UInt8] = sequence < 0 ? [UInt8(ascii: "-")] : []
        let zeroes = max(0, 10 - digits.count - sign.count)
        return Path(bytes + sign + Array(repeating: UInt8(ascii: "0"), count: zeroes) + digits)
    }
}
