import AviaryDigestMD5
import AviaryJute
import AviaryRecords
import Configuration
import DequeModule
import PasswordSealing
import Quorum

/// One client's connection: its session, its open requests and its unsent replies.
///
/// Replies leave in the order of the requests. If no request is open, a read is answered at once
/// from the receive buffer. After a write it waits in `outstanding`.
final class Connection {
    /// The bytes of unsent output at which no further request is taken.
    ///
    /// A request of a few bytes can ask for a megabyte.
    static let outputEnough = 1 << 20
    /// The bytes of unsent output at which the connection is closed.
    ///
    /// All reads that wait for a write are answered at once, so `outputEnough` cannot limit them.
    static let outputMax = 64 << 20
    /// The bytes of buffer that a connection keeps when it has no output.
    static let outputKept = 64 << 10

    /// The progress of the connection.
    enum State: Equatable {
        /// Only a connect request or a four letter word is expected.
        case fresh
        /// The session is being created or taken over.
        case establishing
        case established
        /// The connection closes after its output has been written.
        ///
        /// Further input is ignored.
        case closing
    }

    /// A request without an answer.
    struct Outstanding {
        /// The reason why the request waits.
        enum Kind {
            /// The request waits for its transaction.
            case write
            /// The request waits for those before it.
            ///
            /// The body is copied, because the receive buffer is reused.
            case read(body: [UInt8])
            /// The request waits until the leader confirms that everything before it is committed.
            ///
            /// The reply repeats the path.
            case sync(path: ByteString?, isDone: Bool)
            /// The request waits for those before it.
            ///
            /// Its answer is already known.
            case failed(ErrorCode, zxid: Zxid?)
            /// The same for a multi that is too large: ClickHouse expects an error for each operation.
            case oversized(operationCount: Int)
        }

        let xid: Xid
        let type: OpCode
        var kind: Kind
        /// The zxid of the transaction that is the result; only for a write proposed by this
        /// server.
        var zxid: Zxid?
        /// The time of arrival, in monotonic milliseconds.
        let since: Int64
        /// The entries for the audit log, if it is enabled.
        var audited: [AuditEntry]?
        /// The error for the client in place of the leader's error.
        var refusal: ErrorCode?
        /// The bytes of the request if it counts as large, else 0.
        var largeSize: Int64 = 0
        /// The weight of a write; 0 for other requests.
        var weight = 0
        /// Whether the weight counts in the `WriteWindow`.
        var isInWindow = false
        /// The operations of a write in Keeper's dialect.
        var extended: ExtendedMulti?
        /// A write or sync as the leader has got it, because the next leader may need it again.
        var sent: ForwardedRequest?

        var isWrite: Bool { if case .write = kind { true } else { false } }

        /// Marks the request as done if it is a sync.
        mutating func completeSync() {
            guard case .sync(let path, _) = kind else { return }
            (kind, sent) = (.sync(path: path, isDone: true), nil)
        }
    }

    let id: ConnectionID
    /// The client's address, 4 or 16 bytes.
    let address: [UInt8]
    let port: UInt16
    /// Whether the connection uses TLS.
    var isSecure = false
    /// Whether the TLS handshake waits behind those of other clients.
    var isHandshakeWaiting = false
    var state = State.fresh
    var dialect = Dialect.unknown
    /// The state between the frames of a ClickHouse; nil for other clients.
    var framing: KeeperFraming?
    /// The rights of the connection.
    ///
    /// A visitor becomes a client when there is room for one.
    var place: ConnectionPlaces.Place
    /// The limit of open files, if it keeps this connection from becoming a client.
    var reachedFileLimit: Int?
    var session = SessionID.none
    /// The negotiated session timeout, in milliseconds.
    var timeout: Int32 = 0
    /// The tracked session; only on a leader and on a standalone server, or if it is local.
    var tracked: TrackedSession?
    /// The lease; only in an ensemble, and while the session may have ephemeral znodes.
    var lease: SessionLease?
    var credentials: [Identity]
    var certificate: ClientCertificate?
    /// Whether the present `AccessPolicy` has admitted the client.
    var isAdmitted = false
    /// Its application, or else its login; it is known from the first request on.
    var name: String?
    /// What its first requests, and a sample of the later ones, have needed.
    var uses = UsedRights()
    /// The state of a login with DIGEST-MD5; nil before the first token.
    var login: DigestMD5Exchange?
    /// The key for sealed passwords; nil until the client asks for it.
    var passwordKey: PasswordKey?
    var kerberos = KerberosProgress.notBegun
    var outstanding = Deque<Outstanding>()
    /// The rest of the answer to a four letter word.
    var report: (word: FourLetterWords.Word, text: LongText)?
    var sharedOutput = SharedOutput()
    var output = JuteWriter(capacity: 512)
    /// Whether the session is local: only this server knows it.
    var isLocal = false
    /// The time of the last bytes from the client, in monotonic milliseconds.
    var heardAt: Int64 = 0
    /// Whether the connection is paused because there are too many requests in total.
    var isThrottled = false
    /// The time since when the next requests of this connection have been waiting; nil if none
    /// waits.
    var throttledAt: Int64?
    /// The time since when received requests have waited until the server takes them; nil if none
    /// waits.
    var heldSince: Int64?
    /// The last such time that is over.
    var held: (since: Int64, until: Int64)?
    /// Results up to this zxid belong to earlier connections of the session.
    var predecessorEnd = Zxid.none
    /// Learner only: writes of earlier connections of the session whose results are still to come,
    /// at whatever zxid.
    var predecessorWrites = Deque<Xid>()
    /// The committed moves of the session since the handshake began, without the move to this connection.
    var moveCount = 0
    /// Whether the connection has been paused until there is a leader.
    var waitsForLeader = false
    /// Whether the connection is in the replica's list of connections with output.
    var isDirty = false
    /// Whether the connection is in the list of those whose notifications wait.
    var isPostponed = false
    var share = ConnectionShare()
    /// Whether the driver has been told to stop reading.
    var isPaused = false
    /// Whether the connect request had the read-only byte.
    ///
    /// If so, the response has it too.
    var wantsReadOnlyByte = false
    /// Learner only: the last time that the session was reported as active.
    var touchedAt: Int64?
    var statistics: ConnectionStatistics

    init(
        id: ConnectionID, address: [UInt8], port: UInt16, _ place: ConnectionPlaces.Place,
        now: Moment
    ) {
        self.id = id
        self.place = place
        self.address = address
        self.port = port
        self.credentials = [
            Identity(scheme: "ip", id: ByteString(AddressCredential.text(of: address)))
        ]
        self.statistics = ConnectionStatistics(establishedAt: now.wallMilliseconds)
    }

    var isOpen: Bool { state != .closing }
    /// The bytes that the driver has not taken yet.
    var owedBytes: Int { sharedOutput.byteCount + output.count }
    /// Whether the next request must wait until some output has been written.
    var owesEnough: Bool { owedBytes >= Connection.outputEnough }
    /// Whether the server takes requests that have arrived.
    var takesRequests: Bool { !isPaused && !owesEnough }
}

/// The figures of a connection that `cons` shows.
struct ConnectionStatistics {
    let establishedAt: Int64
    var received: Int64 = 0
    var sent: Int64 = 0
    var lastOperation: OpCode?
    var lastXid: Xid?
    var lastZxid = Zxid.none
    /// The time of the last reply, in milliseconds since 1970.
    var lastResponseAt: Int64 = 0
    var latency = LatencyStatistics()
    var lastLatency: Int64 = 0

    /// Sets the figures back to 0, for `crst`.
    mutating func reset() {
        self = ConnectionStatistics(establishedAt: establishedAt)
    }
}

/// The minimum, average and maximum duration of requests, in milliseconds.
struct LatencyStatistics {
    private(set) var count: Int64 = 0
    private(set) var total: Int64 = 0
    private(set) var least: Int64 = .max
    private(set) var greatest: Int64 = 0

    mutating func record(_ milliseconds: Int64) {
        count += 1
        total += milliseconds
        least = min(least, milliseconds)
        greatest = max(greatest, milliseconds)
    }

    /// The minimum; 0 before the first request.
    var minimum: Int64 { count == 0 ? 0 : least }
    /// The average with one to four decimals.
    var average: String {
        guard count > 0 else { return "0.0" }
        let tenThousandths = (total * 10_000 + count / 2) / count
        var digits = String(tenThousandths % 10_000)
        digits = String(repeating: "0", count: 4 - digits.utf8.count) + digits
        while digits.utf8.count > 1, digits.hasSuffix("0") { digits.removeLast() }
        return "\(tenThousandths / 10_000).\(digits)"
    }
}
