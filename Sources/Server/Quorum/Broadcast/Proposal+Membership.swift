import AviaryJute
import AviaryRecords
import Configuration

// The quorum does not decode transactions, except those that change the quorum itself.

extension Proposal {
    /// The offset of the type in a transaction's header, after session, cxid, zxid and time.
    private static let typeOffset = 28

    /// The configuration that this transaction proposes; nil if it proposes none.
    ///
    /// Use this only if the configuration is known to be readable. `Learner.isSound`, the leader
    /// that made the proposal, or `History.unreadableChange` has checked that before the proposal
    /// became part of the history.
    var membership: Membership? { (try? readMembership()) ?? nil }

    /// Returns the configuration that this transaction proposes; nil if it proposes none.
    ///
    /// Its version is the zxid, whatever the text says.
    ///
    /// - Throws: The reason why the members cannot be read. Such a change must not be logged: a
    ///   server that has it without knowing its members would count the votes of former ones.
    func readMembership() throws(MembershipProblem) -> Membership? {
        guard isReconfiguration else { return nil }
        guard let transaction = try? Transaction(decoding: bytes),
            case .reconfig(_, let text, _) = transaction.body
        else { throw MembershipProblem("the transaction is damaged") }
        var membership = try Membership(governing: text ?? [])
        membership.version = zxid.rawValue
        return membership
    }

    /// Whether this is a reconfiguration.
    ///
    /// Checks only the type, because every proposal of a leader is tested.
    private var isReconfiguration: Bool {
        guard bytes.count > Proposal.typeOffset + 4 else { return false }
        var reader = JuteReader(bytes.rawSpan)
        try? reader.skip(Proposal.typeOffset)
        return (try? reader.readInt32()) == OpCode.reconfig.rawValue
    }
}
