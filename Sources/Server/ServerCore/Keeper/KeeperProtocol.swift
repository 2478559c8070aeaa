package import AviaryRecords

// The extensions of ClickHouse Keeper. A connection gets them if its first request reads the feature
// flags, as ClickHouse does. Every extended write becomes an ordinary multi, so the files, the digests
// and the followers stay those of Apache ZooKeeper.

extension OpCode {
    /// Lists all children, the persistent ones or the ephemeral ones.
    package static var filteredList: OpCode { OpCode(rawValue: 500) }
    /// Fails if a znode exists.
    package static var checkNotExists: OpCode { OpCode(rawValue: 501) }
    /// Creates a znode, and succeeds also if it exists.
    package static var createIfNotExists: OpCode { OpCode(rawValue: 502) }
    /// Deletes a znode with all znodes below it.
    package static var removeRecursive: OpCode { OpCode(rawValue: 503) }
    /// Compares the fields of a stat.
    package static var checkStat: OpCode { OpCode(rawValue: 504) }
    /// Deletes a znode if that is possible.
    package static var tryRemove: OpCode { OpCode(rawValue: 505) }
    /// Lists children with their stats and data.
    package static var listWithData: OpCode { OpCode(rawValue: 506) }
    /// Lists the paths of all znodes below one.
    package static var listRecursive: OpCode { OpCode(rawValue: 507) }
    /// A multi that may have extended writes, from a learner to its leader.
    ///
    /// It needs a type of its own, because the leader does not know the client's dialect.
    package static var extendedMulti: OpCode { OpCode(rawValue: 0x4156_000e) }

    var isExtendedWrite: Bool { (501...505).contains(rawValue) }
    var isExtendedRead: Bool {
        self == .filteredList || self == .listWithData || self == .listRecursive
    }

    /// The request of Apache ZooKeeper under which metrics and `top` count an extended one.
    var ordinary: OpCode {
        switch self {
        case .filteredList, .listWithData, .listRecursive: .getChildren2
        case .checkNotExists, .checkStat: .check
        case .createIfNotExists: .create
        case .removeRecursive, .tryRemove: .delete
        default: self
        }
    }
}

/// The requests that a connection may send.
enum Dialect {
    /// The client has sent nothing but logins and pings.
    case unknown
    case apache
    case keeper
}

/// The features that a server announces, by the number of their bit.
enum KeeperFlag: Int, CaseIterable {
    case filteredList, multiRead, checkNotExists, createIfNotExists
    // Bit 4 is `removeRecursive`. With it, ClickHouse drops an S3Queue of any size in one transaction,
    // and ignores the error if that is too large. Without it, ClickHouse deletes in batches.
    case multiWatches = 5
    case checkStat, persistentWatches
    case tryRemove = 9
    case listWithData, listRecursive
    case maxRequestSize = 14

    static let path: Path = "/keeper/feature_flags"

    /// Returns the data of that znode.
    ///
    /// ClickHouse stops a refreshable view if the server lacks `multiRead` or `createIfNotExists`. So
    /// the server announces these two flags under every leader.
    static func data(withExtendedWrites: Bool) -> [UInt8] {
        let ofLeader: [KeeperFlag] = [.checkNotExists, .checkStat, .tryRemove]
        var bytes: [UInt8] = [0, 0]
        for flag in allCases where withExtendedWrites || !ofLeader.contains(flag) {
            bytes[flag.rawValue / 8] |= 0x80 >> UInt8(flag.rawValue % 8)
        }
        return bytes
    }
}

/// The limits of a read in Keeper's dialect.
///
/// A read sees one state of the tree, so all other work waits for it.
enum KeeperLimits {
    /// What an operator can do about a read beyond the limits.
    static let remedy =
        "For a KeeperMap, lower max_block_size. For a long replication queue, set "
        + "aviary.keeperExtensions=false until it is shorter"
    /// The znodes that the lists of one request may look at.
    static let visits = 2_000_000
}
