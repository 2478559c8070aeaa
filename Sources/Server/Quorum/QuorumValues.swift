// The input of a new quorum peer: its settings and the history on disk.

package import AviaryJute
package import AviaryRecords

/// A transaction as the quorum sees it: a zxid, and bytes that the quorum does not decode.
package struct Proposal: Equatable, Sendable {
    /// The transaction's place in the history.
    package var zxid: Zxid
    /// The log entry: header, body and digest.
    package var bytes: [UInt8]

    /// Makes a proposal of `bytes` at `zxid`.
    package init(zxid: Zxid, bytes: [UInt8]) {
        self.zxid = zxid
        self.bytes = bytes
    }
}

/// Returns whether the bytes of a proposal are a transaction with that zxid.
package typealias ProposalCheck = (Proposal) -> Bool

/// The quorum settings of zoo.cfg; times are in milliseconds, limits in ticks.
package struct QuorumSettings: Equatable, Sendable {
    /// The id of this server.
    package var myID: ServerID
    /// The length of a tick, in milliseconds (`tickTime`).
    package var tickTime: Int64
    /// The limit for discovery and for synchronization, each, in ticks (`initLimit`).
    package var initLimit: Int64
    /// The silence or lag, in ticks, after which a learner or a leader counts as lost
    /// (`syncLimit`).
    package var syncLimit: Int64
    /// Milliseconds until a dial to the election port or the quorum port counts as failed.
    package var connectTimeout: Int64
    /// Whether the membership may change.
    ///
    /// If not, the peer ignores all configurations but its own.
    package var reconfigEnabled: Bool
    /// The largest packet body that a peer may send, in bytes (`jute.maxbuffer` and its extra).
    package var packetSizeMax: Int
    /// The largest snapshot that a leader may send, in bytes.
    package var snapshotSizeMax: Int
    /// The bytes of a leader's snapshot from which a learner passes them on with `loadSnapshotPart`.
    package var snapshotPartSize = Int.max
    /// The bytes of history from which a learner applies them before NEWLEADER.
    package var pendingSizeMax = Int.max
    /// The memory of this server in bytes, which it tells its leader; nil if it has no limit.
    package var memoryLimit: Int?
    /// How many committed proposals are kept in memory for learners that have fallen behind.
    package var committedLogCountMax: Int
    /// How many bytes these proposals may take together.
    package var committedLogSizeMax: Int
    /// The largest part of the log on disk that is read for a learner, as a fraction of the
    /// snapshot's size.
    ///
    /// 0 allows any size; a negative value disables reading.
    package var snapshotSizeFactor = 0.33
    /// How long a server without data waits for the voters it has not heard from, in milliseconds.
    ///
    /// After that, a quorum of servers without data starts a new history.
    package var bootstrapPatience: Int64
    /// The name of the ensemble; nil if it has none.
    ///
    /// The server ignores servers of other ensembles.
    package var ensemble: ByteString?
    /// The founding on disk, which stands for a missing name; nil if this server keeps none.
    package var founding: Founding?
    /// Whether a caller must be the process at its member's address; see `CallerCheck`.
    package var verifiesPeers = false
    /// A random number that is new at each start, and that other servers may know.
    package var token: UInt64 = 0
    /// The port where followers serve observers in place of the leader; nil if observers use the
    /// leader.
    package var observerMasterPort: UInt16?
    /// How long an observer waits, in milliseconds, before it dials again after every server has
    /// refused it.
    package var observerReconnectDelay: Int64 = 0
    /// Whether this server keeps a log on disk while it is an observer.
    package var observersKeepLog = true
    /// Whether this server, as a leader, accepts the extended writes of ClickHouse Keeper.
    package var resolvesExtendedWrites = false
    /// Whether this server, as a leader, logs each move of a session to a new connection.
    package var logsSessionMoves = false
    /// How long to keep dialing a leader that refuses connections, in milliseconds.
    package var leaderPatience: Int64 = 1000
    /// The time, in milliseconds, after which a leader without a settled epoch gives up as soon as
    /// a voter starts a new election.
    ///
    /// With nil only `JoinWatch` and `initLimit` end the wait.
    package var epochPatience: Int64?
    /// Milliseconds until a vote is sent again: the first delay and the longest.
    package var resendDelay: ClosedRange<Int64> = 100...1600
    /// The limit for the greeting on an accepted election link, in milliseconds; nil uses
    /// `connectTimeout`.
    package var greetingTimeout: Int64?
    /// How many observers may be synchronized by snapshots at the same time.
    package var snapshotSynchronizationsMax = 10
    /// How many observers may be synchronized by differences at the same time.
    package var differenceSynchronizationsMax = 100
    /// Whether every learner gets a snapshot; for tests.
    package var sendsSnapshotsOnly = false
    /// Whether learners get the `EpochMarks`; a simulated leader without them stands for Apache ZooKeeper.
    package var sendsMarks = true
    /// Whether the greeting on election links lists all addresses of this server
    /// (`multiAddress.enabled`).
    ///
    /// Servers before 3.6 cannot read such greetings.
    package var greetsWithAllAddresses = false
    /// How long to wait for one of several addresses of a server, in milliseconds, before the next
    /// is dialed.
    ///
    /// With nil the limit is `connectTimeout`, as for a single address.
    package var addressPatience: Int64? = 1000
    /// The silence, in milliseconds, after which voters that agree replace their leader; 0 waits
    /// `syncLimit` ticks.
    ///
    /// See `PeerContext.silenceLimit()` for the exact limit.
    package var leaderTimeout: Int64 = 0
    /// How many packets of each direction are logged when a link ends; 0 disables this.
    package var trackedPacketsMax = 0
    /// Whether this server may help to begin a new history.
    ///
    /// False if it may have lost its data.
    package var mayBegin = true
    /// How many servers, members or not, must have no data before they begin a history; see
    /// `NewEnsemble`.
    ///
    /// 0 is for a server whose configuration cannot be outdated.
    package var serverCount = 0
    /// Whether a quorum of empty voters waits for the other voters; see `NewEnsemble`.
    package var firstStartNeedsAll = false

    /// Makes the settings of server `myID`, with Apache ZooKeeper's defaults for the rest.
    package init(
        myID: ServerID, tickTime: Int64 = 2000, initLimit: Int64 = 10, syncLimit: Int64 = 5,
        connectTimeout: Int64 = 5000, reconfigEnabled: Bool = false,
        packetSizeMax: Int = 2_097_150, snapshotSizeMax: Int = 1 << 40,
        committedLogCountMax: Int = 500, committedLogSizeMax: Int = 64 << 20,
        bootstrapPatience: Int64 = 2000
    ) {
        self.myID = myID
        self.tickTime = tickTime
        self.initLimit = initLimit
        self.syncLimit = syncLimit
        self.connectTimeout = connectTimeout
        self.reconfigEnabled = reconfigEnabled
        self.packetSizeMax = packetSizeMax
        self.snapshotSizeMax = snapshotSizeMax
        self.committedLogCountMax = committedLogCountMax
        self.committedLogSizeMax = committedLogSizeMax
        self.bootstrapPatience = bootstrapPatience
    }
}

/// The history on disk, when a peer starts or after the database was read again.
package struct QuorumHistory: Equatable, Sendable {
    /// The last transaction in the log or the snapshot.
    ///
    /// The tree has all transactions up to it.
    ///
    /// `Zxid.none` if the data directory was never written. Such a server does not vote before it
    /// has synchronized or has seen that the whole ensemble is new.
    package var lastLogged: Zxid
    /// The newest transactions without gaps, the last of them at `lastLogged`; may be empty.
    package var committedLog: [Proposal]
    /// The last transaction that may have changed the tree; all transactions up to it were
    /// committed.
    ///
    /// It may be later than `lastLogged`: a snapshot contains some changes made while it was
    /// written, and the log may have lost those transactions since.
    package var aheadThrough: Zxid
    /// The highest epoch that this server has promised to follow.
    package var acceptedEpoch: Epoch
    /// The epoch of the last leader whose history this server has taken over.
    package var currentEpoch: Epoch
    /// For a restored history that still needs an epoch from the clock: the milliseconds since 1970 at
    /// which the monotonic clock was 0; nil for every other history.
    package var restoredClock: Int64?
    /// The lowest epoch that this server may begin; a restore sets it if the clock is too early.
    package var lowestNextEpoch = Epoch.zero
    /// The epoch with which the ensemble was recovered; zero if it never was.
    package var firstEpoch = Epoch.zero
    /// A transaction that this server has seen committed; zero if it knows none.
    package var committed = Zxid.zero
    /// The marks of the epochs, up to `lastLogged`; nil if none is known.
    package var marks: EpochMarks?
    /// Whether this server has found that the others have another history or tree, and has no copy yet.
    package var isRejected = false
    /// The content of the last `persistMemberLists`.
    package var memberLists: [UInt8] = []

    /// Makes the history of a disk.
    package init(
        lastLogged: Zxid, committedLog: [Proposal] = [], aheadThrough: Zxid = .zero,
        acceptedEpoch: Epoch, currentEpoch: Epoch
    ) {
        self.lastLogged = lastLogged
        self.committedLog = committedLog
        self.aheadThrough = aheadThrough
        self.acceptedEpoch = acceptedEpoch
        self.currentEpoch = currentEpoch
    }

    /// The history of a data directory in which nothing was ever written.
    package static let fresh = QuorumHistory(
        lastLogged: .none, acceptedEpoch: .zero, currentEpoch: .zero)
}
