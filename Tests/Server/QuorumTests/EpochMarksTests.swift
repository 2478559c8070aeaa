import AviaryRecords
import Testing

@testable import Quorum

/// What the marks of epochs prove about two histories.
struct EpochMarksTests {
    /// Returns the marks of a history such as `1a5 2b3`: five transactions of leader a in epoch 1, and so on.
    ///
    /// The leader `?` stands for a history of which only the end is known.
    private static func marks(_ text: String) -> EpochMarks {
        var marks = EpochMarks(unknownThrough: .zero)
        for word in text.split(separator: " ").map({ Array($0.utf8) }) {
            let (epoch, count) = (Epoch(Int32(word[0] - 48)), UInt32(word[2] - 48))
            guard word[1] != UInt8(ascii: "?") else {
                marks = EpochMarks(unknownThrough: Zxid(epoch: epoch, counter: count))
                continue
            }
            for counter in 1...count {
                marks.append(Zxid(epoch: epoch, counter: counter), bytes: [word[0], word[1]])
            }
        }
        return marks
    }

    private static func history(_ text: String) -> QuorumHistory {
        let marks = marks(text)
        var history = QuorumHistory(
            lastLogged: marks.last, acceptedEpoch: .zero, currentEpoch: .zero)
        history.marks = marks
        return history
    }

    /// `committed`: how many transactions of its last epoch the learner has seen committed.
    private func proof(
        _ own: String, committed: UInt32 = 0, _ leader: String, isFromLeader: Bool = true
    ) -> HistoryProof {
        var disk = Self.history(own)
        disk.committed = Zxid(epoch: disk.lastLogged.epoch, counter: committed)
        var data = OrderData([])
        data.marks = Self.marks(leader)
        return HistoryComparison(
            History(disk, settings: QuorumSettings(myID: ServerID(1))),
            order: QuorumPacket(.diff, zxid: .zero, data: data.bytes), epoch: Epoch(9),
            isFromLeader: isFromLeader
        ).proof
    }

    @Test(
        arguments: [
            ("1a5", "1a5", .contained), ("1a5", "1a7 2b1", .contained),
            ("1?5 2b1", "1a5 2b3", .contained), ("1a5 2b1", "1?5 2b3", .contained),
            ("1a5", "1a3 2b1", .endMissing), ("1a5 2b3", "1a5 3c1", .endMissing),
            // The same zxids, of two leaders.
            ("1a5", "1b5", .diverged), ("1a5", "1b9", .diverged), ("1a5", "1b2", .diverged),
            // A later epoch shows that the earlier one was committed.
            ("1a5 2b3", "1a4 3c1", .diverged), ("1?5 2b3", "1a4 3c1", .diverged),
            // It also shows that the leader's further transactions were given up.
            ("1a5 2b3", "1a6", .diverged), ("1a5 3c1", "1a5 2b1 4d1", .diverged),
            // No leader forgets a proposal of its own epoch, which is 9.
            ("1a5 9b3", "1a5 9b2", .diverged),
            ("1?5", "1a7", .unknown), ("1a5", "1?7", .unknown), ("1a5", "2?0 3b1", .unknown),
            ("2?0", "1a5 3b1", .unknown),
        ] as [(String, String, HistoryProof)])
    func `the marks decide`(own: String, leader: String, expected: HistoryProof) {
        #expect(proof(own, leader) == expected)
    }

    @Test func `a missing end that was committed is another history`() {
        #expect(proof("1a5", committed: 3, "1a3 2b1") == .endMissing)
        #expect(proof("1a5", committed: 4, "1a3 2b1") == .diverged)
    }

    @Test func `an observer master may be behind within the present epoch`() {
        #expect(proof("1a5 9b3", committed: 3, "1a5 9b2", isFromLeader: false) == .endMissing)
        #expect(proof("1a5 9b3", "1a5 9c2", isFromLeader: false) == .diverged)
    }

    @Test func `a part of a history has the marks of that part`() {
        let whole = Self.marks("1a5 2b3 4c2")
        #expect(whole.prefix(through: Zxid(0x2_0000_0002)) == Self.marks("1a5 2b2"))
        #expect(whole.prefix(through: Zxid(0x3_0000_0000)) == Self.marks("1a5 2b3"))
        #expect(whole.prefix(through: Zxid(0x3_0000_0001)) == Self.marks("3?1"))
    }

    @Test func `the oldest marks go, and bytes that describe no history are refused`() {
        var marks = EpochMarks(unknownThrough: .zero)
        for epoch in 1...300 as ClosedRange<Int32> {
            marks.append(Zxid(epoch: Epoch(epoch), counter: 1), bytes: [])
        }
        #expect(marks.unknownThrough.epoch == Epoch(Int32(300 - EpochMarks.countMax)))
        #expect(EpochMarks(bytes: marks.bytes) == marks)
        #expect(EpochMarks(bytes: marks.bytes.dropLast()) == nil)
        let one = Self.marks("1a5").bytes
        #expect(EpochMarks(bytes: one + one.suffix(16)) == nil)
    }
}
