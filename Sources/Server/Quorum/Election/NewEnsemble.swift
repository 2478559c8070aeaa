import AviaryMutants
import AviaryRecords

/// Decides when a server without data may help to begin a new history.
///
/// A server that lost its data must not vote: with its vote, a quorum could elect a leader that
/// lacks transactions which the lost data had confirmed. But in a new ensemble no server has data.
/// So a server without data votes only if the whole ensemble appears to be new:
///
/// - All voters have shown that they have no data: each has cast a vote at zxid 0 and epoch 0 or
///   below, which a server with data never does.
/// - Or such voters are a quorum, and the others had `bootstrapPatience` to show a history.
///
/// Any sign of a history permanently disables the second rule. The first vote on a link proves
/// nothing, because it can be a stale copy from an earlier link, sent when the ensemble was new.
///
/// A server with the data of a standalone server counts like an empty one: its vote has epoch 0, so it
/// was never in an ensemble either. The others then vote for it, and never for themselves.
///
/// The setting `mayBegin` excludes servers that may have lost their data. Without it one danger is
/// left: if one server loses its data, another never had any, and all servers with the history are
/// away for that time, the two may begin a new history. The setting `firstStartNeedsAll` ends that
/// danger: the second rule then needs an operator's consent (`FirstStart`).
///
/// A container starts with the first members of its ensemble, which may have grown since. The setting
/// `serverCount` adds three conditions for it:
///
/// - That many servers have shown that they have no data. Servers without a vote count, too.
/// - No server without a vote has shown a history.
/// - With a count of 1 the size is unknown, so the server first listens for a leader's call
///   (`RollCall`).
struct NewEnsemble {
    /// Voters that have shown that they have no data, and this server.
    private var empty: Set<ServerID>
    /// The votes for standalone data, by their senders.
    private var standalone: [ServerID: Vote] = [:]
    /// When a quorum of empty voters is enough; nil after a sign of a history.
    private var patienceEnds: Int64?
    private var isPatienceOver = false
    private let me: ServerID
    private let serverCount: Int
    private let needsAll: Bool
    /// Whether an operator has decided that a quorum of empty voters is enough.
    var hasConsent = false
    /// Whether the servers without a vote have data, as far as they have shown it.
    private var hasData: [ServerID: Bool] = [:]
    /// Until when this server listens for a leader's call; nil after that time.
    private var listensUntil: Int64?

    /// How long a server listens for a leader's call, in milliseconds.
    static let listeningTime: Int64 = 5000

    init(_ settings: QuorumSettings, now: Int64) {
        me = settings.myID
        empty = [settings.myID]
        patienceEnds = now + settings.bootstrapPatience
        serverCount = settings.serverCount
        needsAll = settings.firstStartNeedsAll && !Mutant.emptyMajorityBegins.isOn
        listensUntil = settings.serverCount == 1 ? now + NewEnsemble.listeningTime : nil
    }

    /// Handles the vote of a server that is no voter here.
    ///
    /// `version` is that of its configuration. Only a leader gives a configuration a version.
    mutating func heard(
        _ vote: Vote, isFirst: Bool, knowing version: Int64, fromNonVoter server: ServerID
    ) {
        // The ids come from the network, so their number has a limit.
        guard serverCount > 0, hasData[server] != nil || hasData.count < 512 else { return }
        if vote.state != .looking || vote.zxid > .zero || vote.epoch > 0 {
            hasData[server] = true
        } else if !isFirst, version == 0 {
            hasData[server] = false
        }
    }

    /// Handles the vote of another voter; `isFirst` if it is the first on its link.
    ///
    /// Returns whether the server must repeat its vote before it counts.
    mutating func heard(_ vote: Vote, isFirst: Bool, from server: ServerID) -> Bool {
        let isOfEnsemble =
            Mutant.standaloneRefused.isOn ? vote.zxid > .zero : vote.zxid.epoch > .zero
        guard vote.state == .looking, !isOfEnsemble, vote.epoch <= 0 else {
            empty = [me]
            patienceEnds = nil
            return false
        }
        // A server without a vote does not report its history.
        if vote.leader == Vote.none.leader { return false }
        standalone[server] = vote.zxid > .zero && vote.leader != me ? vote : nil
        if !isFirst { empty.insert(server) }
        return isFirst
    }

    /// The best vote for the data of a standalone server; nil if there is none.
    var standaloneVote: Vote? {
        standalone.values.max { ($0.zxid, $0.leader) < ($1.zxid, $1.leader) }
    }

    /// When the passing of time alone can change the answer.
    var deadline: Int64? { listensUntil ?? (isPatienceOver ? nil : patienceEnds) }

    /// Returns whether the ensemble is new, as far as this server can know.
    mutating func isConfirmed(_ membership: Membership, now: Int64) -> Bool {
        if let listensUntil, now < listensUntil { return false }
        listensUntil = nil
        if let patienceEnds, now >= patienceEnds { isPatienceOver = true }
        if hasConsent, hasEmptyQuorum(membership) { return true }
        guard !hasData.values.contains(true), empty.union(hasData.keys).count >= serverCount
        else { return false }
        if empty.isSuperset(of: membership.voters) { return true }
        // An empty observer must not take the place of a voter in the count.
        return !needsAll && serverCount < membership.voters.count && hasEmptyQuorum(membership)
    }

    private func hasEmptyQuorum(_ membership: Membership) -> Bool {
        patienceEnds != nil && isPatienceOver && QuorumSystem(membership).contains(empty)
    }

    /// Returns what a quorum of empty voters still waits for; nil without such a quorum.
    func wait(in membership: Membership, now: Int64) -> FirstStart? {
        guard let patienceEnds, listensUntil == nil, hasEmptyQuorum(membership) else { return nil }
        let heard = empty.union(hasData.keys)
        let needed = heard.count < serverCount ? membership.members.map(\.id) : membership.voters
        let missing = needed.filter { !heard.contains($0) }.sorted()
        let filled = hasData.filter(\.value).keys.sorted()
        return FirstStart(
            empty: empty.sorted(), missing: missing,
            unlistedCount: max(0, serverCount - heard.count - missing.count), filled: filled,
            isForming: filled.isEmpty && now < patienceEnds + FirstStart.formingTime)
    }
}

extension Election {
    /// Lets this server begin a history if the ensemble is new.
    mutating func checkNewEnsemble(_ context: PeerContext) {
        guard newEnsemble?.isConfirmed(context.committed, now: context.now) ?? false
        else { return }
        backed = backed ?? newEnsemble?.standaloneVote
        newEnsemble = nil
        mayBegin = true
    }

    /// Begins the election with the vote for a server with data, until a leader has sent that data.
    ///
    /// Otherwise the empty servers could elect each other before they hear that server again.
    mutating func backIfEmpty(_ context: PeerContext) {
        let history = context.history
        if history.currentEpoch > .zero || history.lastLogged > .zero { backed = nil }
        guard let backed, mayVote, !Mutant.emptyServersStand.isOn else { return }
        (initial, sitsOutUntil) = (backed, nil)
    }
}
