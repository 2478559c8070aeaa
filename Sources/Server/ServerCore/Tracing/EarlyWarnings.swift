import AviaryRecords
import Tree

/// What the server warns of: `StandingWarnings.swift` tells it.
///
/// A znode that will cause trouble if it grows is reported once, and again only after the danger
/// was over for a while.
struct EarlyWarnings {
    /// What clients do with a znode: they read its data, or list its children.
    struct Subject: Hashable, Comparable {
        let path: Path
        let registry: WatchRegistry

        static func < (left: Subject, right: Subject) -> Bool {
            guard left.path == right.path else { return left.path < right.path }
            return left.registry == .data && right.registry != .data
        }
    }

    /// The state of a znode when it was last found too large.
    struct Finding {
        /// The bytes of the answer, or the nanoseconds that the next change takes.
        var size: Int
        /// The number of children at that time.
        var childCount = 0
        /// Whether the last review has found that the danger is over.
        ///
        /// Watches end with each change, and clients set them again at once. So one look is not
        /// enough.
        var isFading = false
    }

    /// The most znodes for each kind of warning.
    private static let countMax = 100

    private(set) var answers: [Subject: Finding] = [:]
    private(set) var crowds: [Subject: Finding] = [:]
    /// What the start has cut off, passed over or found missing in the data files: a sentence for each.
    ///
    /// Every client can read the sentences in `mntr`, so they name files and no znodes.
    var fileProblems: [String] = []
    /// The znodes that have no known ACL.
    var znodesWithoutACL: [Path] = []
    /// The certificates in use that expire soon, or have expired.
    var certificates: [StandingWarning] = []
    /// What the program around the server has found; nil outside a pod.
    var pod: [StandingWarning]?
    /// The earliest end of a certificate that the server needs, in seconds since 1970.
    var certificateEnd: Int64?
    /// The last client that has seen more than the leader has, and when it was refused.
    var clientAhead: (zxid: Zxid, time: Int64)?
    var backup: BackupNote?
    var supervisor: SupervisorNote?
    /// The high sequence counters that the log has named, and whether they were used up then.
    var loggedCounters: [Path: Bool] = [:]
    var comparison: DigestComparison?

    /// Records a large answer; returns whether it must be reported.
    mutating func found(answer finding: Finding, about subject: Subject) -> Bool {
        EarlyWarnings.note(finding, subject, in: &answers)
    }

    /// Records many watches; returns whether they must be reported.
    mutating func found(crowd finding: Finding, about subject: Subject) -> Bool {
        EarlyWarnings.note(finding, subject, in: &crowds)
    }

    private static func note(
        _ finding: Finding, _ subject: Subject, in findings: inout [Subject: Finding]
    ) -> Bool {
        let isNew = findings[subject] == nil
        if isNew, findings.count >= countMax { return false }
        findings[subject] = finding
        return isNew
    }

    /// Looks at all reported znodes again, and forgets those that are clearly below the limits.
    ///
    /// `answerSize` and `crowdCost` return the present sizes. `answerMin` and `crowdMin` are the sizes
    /// from which on the server warns.
    mutating func review(
        answerMin: Int, answerSize: (Subject, Finding) -> Int,
        crowdMin: Int, crowdCost: (Subject) -> Int
    ) {
        answers = EarlyWarnings.remaining(answers, answerMin, answerSize)
        crowds = EarlyWarnings.remaining(crowds, crowdMin) { subject, _ in crowdCost(subject) }
    }

    private static func remaining(
        _ findings: [Subject: Finding], _ least: Int, _ size: (Subject, Finding) -> Int
    ) -> [Subject: Finding] {
        var remaining: [Subject: Finding] = [:]
        for (subject, finding) in findings {
            // A little less could be too much again in a moment.
            let isOver = size(subject, finding) < least - least / 10
            if isOver, finding.isFading { continue }
            var next = finding
            next.isFading = isOver
            remaining[subject] = next
        }
        return remaining
    }
}
