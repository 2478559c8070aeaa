import AviaryMutants
import AviaryRecords

/// The leader's record of one learner: its progress, and when it was last heard.
struct LearnerConnection {
    /// The stages of a learner, as its leader sees them.
    ///
    /// A learner only moves forward.
    enum Phase: Int, Comparable {
        /// The learner is connected and has sent no packet.
        case connected
        /// The learner has introduced itself and waits for the epoch.
        case introduced
        /// The learner knows the epoch; the leader waits for its promise.
        case offered
        /// The learner has promised; both sides wait for a quorum of promises.
        case promised
        /// The driver reads transactions that the learner lacks from the log on disk.
        case readingLog
        /// The missing history was sent, and live proposals follow. The leader waits for the ACK.
        case synchronizing
        /// The learner has the leader's history on disk and waits for UPTODATE.
        case synchronized
        /// The learner serves clients.
        case serving

        static func < (left: Phase, right: Phase) -> Bool { left.rawValue < right.rawValue }
    }

    enum Kind {
        case follower
        case observer
    }

    let link: LinkID
    var stream = PacketStream()
    var phase = Phase.connected
    /// The learner's id; -1 before it has introduced itself.
    var server = ServerID(-1)
    var kind = Kind.follower
    /// Whether the learner is known to read configurations with a port for TLS.
    var readsSecureClients = false
    /// Whether this link has ended an older one with the same id.
    var hasReplaced = false
    /// When a further link with this id was first refused, and whether the log has said so.
    var contestedSince: Int64?
    var isTwinReported = false
    /// The end of the learner's log when it promised the epoch.
    var lastLogged = Zxid.none
    /// Whether the learner holds client connections, which a snapshot would close.
    var holdsConnections = false
    /// The zxid after which the learner must cut its log, before it gets the later history.
    var truncation: Zxid?
    /// Whether the learner is synchronized by a snapshot.
    var getsSnapshot = false
    /// The progress of reading the log for this learner.
    var logReading: LogReading?
    /// When the last packet of the learner arrived.
    var lastHeard: Int64
    /// The last proposal of this epoch up to which the learner's log is durable.
    ///
    /// The value belongs to this link: proposals acknowledged on an older link may have been
    /// truncated since.
    var acknowledged = Zxid.none
    /// The last round of pings that the learner has answered; see `SyncQueue`.
    var answeredRound: Int64 = 0
    /// Whether the learner has announced long work, in which it may be silent.
    var isBusy = false
    /// The learner's last report on this link, and when the leader asks for the next one.
    var memory: MemoryReport?
    var memoryDue = Int64.min
    private var lag = AcknowledgementLag()
    var figures: LearnerFigures

    init(link: LinkID, now: Int64) {
        self.link = link
        self.lastHeard = now
        self.figures = LearnerFigures(link: link, establishedAt: now)
    }

    /// The learner's name for the server's log.
    var name: String { phase == .connected ? "an unknown server" : "server \(server)" }
    /// Whether live proposals are sent to this learner.
    var isForwarding: Bool {
        phase >= (Mutant.registeredLate.isOn ? .synchronized : .synchronizing)
    }
    /// Whether the learner has the leader's history on disk.
    var isSynchronized: Bool { phase >= .synchronized }

    mutating func proposed(_ zxid: Zxid, now: Int64) {
        if isSynchronized { lag.proposed(zxid, now: now) }
    }

    mutating func acknowledged(through zxid: Zxid) {
        acknowledged = max(acknowledged, zxid)
        lag.acknowledged(zxid)
    }

    /// Handles a pause of this process, in which the learner could not be heard.
    mutating func overslept(_ pause: Int64, now: Int64) {
        lastHeard = min(now, lastHeard + pause)
        lag.delay(by: pause, now: now)
    }

    /// The time since which the learner owes an ACK; nil if it owes none.
    var lagsSince: Int64? { lag.since }
}
