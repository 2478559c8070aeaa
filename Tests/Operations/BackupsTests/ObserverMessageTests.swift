// The lines between a backup and its observer in a container.

import AviaryRecords
import ServerDriver
import Testing

@testable import Backups

@Test(arguments: [
    ObserverMessage.condition(isInStep: true, last: Zxid(0x1_0000_002a), heardBefore: 35),
    .condition(isInStep: false, last: .zero, heardBefore: nil),
    .warning("the leader is gone: 2 tries"), .successor,
    .ended(ObserverEnding(code: 10, reason: "the disk is full")),
    .ended(ObserverEnding(code: 0, reason: nil)),
])
func `an observer's line is read as it was meant`(_ message: ObserverMessage) {
    #expect(ObserverMessage(line: message.line) == message)
}

@Test func `a clock of another machine does not matter`() {
    var condition = GuestServer.Condition()
    condition.leaderHeard = 5000
    (condition.isInStep, condition.last) = (true, Zxid(7))
    #expect(
        ObserverMessage(condition, now: 5040)
            == .condition(isInStep: true, last: Zxid(7), heardBefore: 40))
}

@Test(arguments: ["", "condition", "condition yes 1 2 3 4", "ended", "ended x", "docker: error"])
func `other output is no message`(_ line: String) {
    #expect(ObserverMessage(line: line) == nil)
}

@Test func `a message with several lines stays one line`() {
    #expect(ObserverMessage.warning("a\nb\r\nc").line == "warning a b c")
}
