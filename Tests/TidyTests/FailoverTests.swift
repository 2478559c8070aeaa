// Keeps the times of failover in one file.

import Testing

/// The files with rules of failover.
private let ruleFiles = [
    "/Quorum/Failover/", "/Quorum/Health/", "/QuorumPeer", "/Election.", "/Election+",
    "/JoinWatch.",
    "/Leader.", "/Leader+", "/LeaderDial.", "/Learner.", "/Learner+Suspicion.", "/SilenceWatch.",
    "/Replica+Holding.",
]

/// Returns whether a line of such a file has a time of its own: a part of a tick, or a large number that is no size.
private func hasTime(_ line: Substring) -> Bool {
    guard line.contains("ime") || line.contains(where: \.isNumber) else { return false }
    let code = line.replacing(/"[^"]*"|\/\/.*/, with: "")
    return code.contains(/tickTime|\d \* (context\.)?(times\.|syncTime|silenceLimit)/)
        || code.contains(/[ (]\d[\d_]+/)
            && !code.contains(/\d << \d|[cC]ount|capacity|radix|[sS]ize/)
}

@Test func `only FailoverTimes has times of failover`() {
    for file in Project.sources
    where ["Quorum", "ServerCore"].contains(file.target)
        && !file.path.hasSuffix("/FailoverTimes.swift") && !file.path.hasSuffix("+Table.swift")
        && !file.path.hasSuffix("+Memory.swift")
    {
        let hasRules = ruleFiles.contains { file.path.contains($0) }
        for (number, line) in file.lines.enumerated() {
            let readsTimeout =
                line.contains(".leaderTimeout") && !line.contains(/leaderTimeout(:| !?= |`)/)
            if readsTimeout || hasRules && hasTime(line) {
                Issue.record("\(file.path):\(number + 1): move this time into FailoverTimes")
            }
        }
    }
}

@Test func `a stray time is noticed`() {
    for line: Substring in [
        "end = now + 750", "rest = settings.tickTime", "x >= 3 * context.silenceLimit()",
    ] {
        #expect(hasTime(line))
    }
    #expect(!hasTime("bytes < 4 << 20  // 500 ms"))
}
