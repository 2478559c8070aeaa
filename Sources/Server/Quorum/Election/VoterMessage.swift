import AviaryJute
package import AviaryRecords

/// A message on the election port that is no vote.
///
/// No other frame has its size. It is shorter than a notification, so an earlier release skips it.
enum VoterMessage: Equatable {
    /// Asks for an echo of the sender's time.
    case probe(time: Int64)
    case echo(time: Int64)
    case digest(DigestReport)
    /// Asks a server without data to vote for the sender, which has this history.
    case invitation(Epoch, Zxid)

    private static let size = 24

    init?(payload: [UInt8]) {
        guard payload.count == VoterMessage.size else { return nil }
        var reader = JuteReader(payload.rawSpan)
        guard let kind = try? reader.readInt64(), let first = try? reader.readInt64(),
            let second = try? reader.readInt64()
        else { return nil }
        switch kind {
        case 1: self = .probe(time: first)
        case 2: self = .echo(time: first)
        case 3, 4:
            self = .digest(
                DigestReport(Zxid(first), UInt64(bitPattern: second), isQuestion: kind == 3))
        case 5: self = .invitation(Epoch(Int32(clamping: first)), Zxid(second))
        default: return nil
        }
    }

    var frame: [UInt8] {
        let numbers: [Int64] =
            switch self {
            case .probe(let time): [1, time, 0]
            case .echo(let time): [2, time, 0]
            case .invitation(let epoch, let last): [5, Int64(epoch.rawValue), last.rawValue]
            case .digest(let report):
                [report.isQuestion ? 3 : 4, report.zxid.rawValue, Int64(bitPattern: report.digest)]
            }
        return FrameStream.frame { for number in numbers { $0.writeInt64(number) } }
    }
}

/// The digest of the sender's tree after a transaction.
package struct DigestReport: Equatable, Sendable {
    package let zxid: Zxid
    package let digest: UInt64
    /// Whether the sender wants the receiver's digest at that zxid.
    package let isQuestion: Bool

    package init(_ zxid: Zxid, _ digest: UInt64, isQuestion: Bool) {
        (self.zxid, self.digest, self.isQuestion) = (zxid, digest, isQuestion)
    }
}

extension QuorumPeer {
    mutating func tellVoters(_ message: VoterMessage, except server: ServerID? = nil) {
        for voter in context.everyVoter where voter != settings.myID && voter != server {
            mesh.send(frame: message.frame, to: voter, &context)
        }
    }

    mutating func received(_ message: VoterMessage, from server: ServerID) {
        switch message {
        case .probe(let time):
            mesh.send(frame: VoterMessage.echo(time: time).frame, to: server, &context)
        case .echo(let time): learner?.comparison?.answered(time, by: server, now: context.now)
        case .digest(let report): context.effects.addLocal(.digestReported(report, by: server))
        case .invitation(let epoch, let last): invited(by: server, epoch, last)
        }
    }

    /// Sends a digest to one server, or else to all voters; Apache ZooKeeper logs and skips it.
    package mutating func send(_ report: DigestReport, to server: ServerID? = nil) {
        guard !context.isBackup(settings.myID) else { return }
        guard let server else { return tellVoters(.digest(report)) }
        mesh.send(frame: VoterMessage.digest(report).frame, to: server, &context)
    }

    /// Returns whether these servers are a quorum.
    package func isQuorum(_ servers: Set<ServerID>) -> Bool { context.isQuorum(servers) }

    /// Leaves the present role.
    ///
    /// This server serves again after a leader has sent it a snapshot, for which it asks after `pause`.
    package mutating func giveUpTree(pause: Int64, now: Int64) {
        context.now = now
        context.dialsFrom = max(context.dialsFrom, now + pause)
        context.health.hasWrongTree = true
        leader?.end(.wrongTree)
        learner?.end(.wrongTree)
        settle()
    }
}
