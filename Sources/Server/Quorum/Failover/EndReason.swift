package import AviaryRecords

/// Every reason for which a server ends its role, or releases the clients that wait for a leader.
package enum EndReason: Equatable, Sendable {
    // MARK: A learner has lost its leader
    case linkClosed
    case majorityHearsNothing(silence: Int64)
    case majorityLooks
    case majorityIsFaster
    case laterEpoch(server: ServerID)
    case cutOff(silence: Int64)
    case unheard
    case leaderSilent

    // MARK: A learner cannot join
    case unknownLeader(leader: ServerID)
    case dialRefused(leader: ServerID)
    case dialUnanswered(leader: ServerID)
    case notLeading
    case leaderAbandoned
    case otherEnsemble
    case idInUse(id: ServerID)
    case lessHistory
    case olderEpoch(epoch: Epoch, promised: Epoch, advice: String)
    case unreadableMembers(problem: String)
    case unreadableChange(zxid: Zxid, problem: String)
    case violation(Violation)

    // MARK: A leader steps down
    case noAnswers(silence: Int64)
    case tooFewFollowers
    case logHangs
    case changeNeedsDisk
    case initLimitPassed
    case newElection
    case votersUnreachable
    case votersElsewhere
    case promiseCannotCount
    case noEpochLeft
    case noZxidLeft

    // MARK: A planned change, or a repair
    case successorLeads(successor: ServerID)
    case resigned(server: ServerID)
    case leaderResigned(successor: ServerID)
    case ownAddressChanged
    case leaderAddressChanged
    case roleChanged
    case databaseReplaced
    case wrongTree

    // MARK: A server releases its clients
    case leaderDoesNotHear
    case diskSlow
    case diskHangs
    case leaderUnreachable
    case noLeaderYet
    case shortSession
    case dataReloaded
    case leaderKeepsNoConnections
    case requestsUncertain
    case leaderServesNobody
    case readOnly

    /// The words in the server's log.
    package var text: String {
        switch self {
        case .linkClosed: "the leader's link is closed"
        case .majorityHearsNothing(let silence): "\(QuorumPeer.silentLeaderText) for \(silence) ms"
        case .majorityLooks: "a majority of the voters looks for another leader"
        case .majorityIsFaster:
            "a majority of the voters reach each other much faster than the leader"
        case .laterEpoch(let server): "server \(server) leads a later epoch"
        case .cutOff(let silence): "this server has heard nothing from it for \(silence) ms"
        case .unheard: "nothing that this server sends arrives there"
        case .leaderSilent: "the leader is silent"
        case .unknownLeader(let leader): "server \(leader) is not in the configuration"
        case .dialRefused(let leader): "server \(leader) does not listen"
        case .dialUnanswered(let leader): "server \(leader) cannot be reached"
        case .notLeading: "it does not lead"
        case .leaderAbandoned: "it is silent, and other voters have left it"
        case .otherEnsemble: "it belongs to another ensemble"
        case .idInUse(let id): "it has another connection with the id \(id)"
        case .lessHistory: "it has less history than the tree on this server"
        case .olderEpoch(let epoch, let promised, let advice):
            "the leader's epoch \(epoch) is older than the one promised, \(promised)"
                + " in version-2/acceptedEpoch\(advice)"
        case .unreadableMembers(let problem):
            "the leader's members cannot be read: \(problem). \(PeerContext.unreadableAdvice)"
        case .unreadableChange(let zxid, let problem):
            "the leader proposed members as \(zxid) that cannot be read: \(problem)."
                + " \(PeerContext.unreadableAdvice)"
        case .violation(let violation): violation.text
        case .noAnswers(let silence): "no majority of the voters has answered for \(silence) ms"
        case .tooFewFollowers: "the followers are no longer a quorum"
        case .logHangs: "the log of this server does not become durable"
        case .changeNeedsDisk: "its disk hangs, and a change of members needs it"
        case .initLimitPassed: "no quorum has joined within initLimit"
        case .newElection: "no quorum has joined, and voters have started a new election"
        case .votersUnreachable: "no quorum has joined, and too few voters can be reached"
        case .votersElsewhere:
            "no quorum has joined, and voters have another leader or look for one"
        case .promiseCannotCount: "no quorum has joined, and the promise of a voter cannot count"
        case .noEpochLeft: "no higher epoch number is left"
        case .noZxidLeft: "the zxids of this epoch are used up"
        case .successorLeads(let successor): "server \(successor) leads under the new configuration"
        case .resigned(let server):
            "server \(server) takes over without a reconfig, because the disk here is slow"
        case .leaderResigned(let successor): "it has handed over to server \(successor)"
        case .ownAddressChanged:
            "under the new configuration this server cannot lead from this address"
        case .leaderAddressChanged: "the leader has another address under the new configuration"
        case .roleChanged: "this server has another role under the new configuration"
        case .databaseReplaced: "the database was replaced"
        case .wrongTree: "the tree of this server differs from that of the others"
        case .leaderDoesNotHear: "the leader does not hear this server"
        case .diskSlow: "the disk of this server is slow"
        case .diskHangs: "the disk of this server hangs"
        case .leaderUnreachable: "this server cannot reach the leader of the others"
        case .noLeaderYet: "there is no new leader yet"
        case .shortSession: "there is no leader, and its session timeout is too short to wait"
        case .dataReloaded: "this server loads its data again"
        case .leaderKeepsNoConnections: "the new leader does not keep connections"
        case .requestsUncertain: "this server cannot tell what has happened to their requests"
        case .leaderServesNobody: "a leader serves no clients"
        case .readOnly: "read-only mode begins"
        }
    }
}

extension EndReason {
    /// Something from a leader that the protocol does not allow.
    package enum Violation: Equatable, Sendable {
        case invalidPacket
        case untimelyPacket
        case noLeaderInfo
        case noOrder
        case noSnapshot
        case differenceToNothing
        case truncationBeyondLog
        case truncationMissed(target: Zxid, last: Zxid)
        case invalidSnapshotZxid
        case unreadableSnapshot
        case emptySnapshot
        case otherEpoch
        case tooMuchHistory
        case proposalGap(zxid: Zxid, last: Zxid)
        case commitGap(zxid: Zxid, last: Zxid)
        case activationGap(zxid: Zxid, last: Zxid)
        case unreadableSession
        case damagedProposal(zxid: Zxid, size: Int)

        fileprivate var text: String {
            switch self {
            case .invalidPacket: "the leader sent an invalid packet"
            case .untimelyPacket: "a packet came in a phase that allows none"
            case .noLeaderInfo: "the leader's first packet was not LEADERINFO"
            case .noOrder: "the leader did not say how to synchronize"
            case .noSnapshot: "the leader did not send the requested snapshot"
            case .differenceToNothing:
                "the leader offers a difference to a server without a database"
            case .truncationBeyondLog: "the leader ordered a truncation beyond the end of the log"
            case .truncationMissed(let target, let last):
                "the log was to be cut after \(target), but ends at \(last)"
            case .invalidSnapshotZxid: "the leader's snapshot has an invalid zxid"
            case .unreadableSnapshot: "the leader's snapshot cannot be read"
            case .emptySnapshot: "the leader's snapshot holds no database"
            case .otherEpoch: "the leader sent NEWLEADER for another epoch"
            case .tooMuchHistory: "the leader sent more history than the limit for a snapshot"
            case .proposalGap(let zxid, let last): "proposal \(zxid) came directly after \(last)"
            case .commitGap(let zxid, let last): "commit \(zxid) came directly after \(last)"
            case .activationGap(let zxid, let last):
                "activation \(zxid) came directly after \(last)"
            case .unreadableSession: "the leader sent an unreadable answer about a session"
            case .damagedProposal(let zxid, let size):
                "the leader proposed \(size) bytes as \(zxid) that are not a transaction with that zxid;"
                    + " they were not logged"
            }
        }
    }
}
