/// Finds what has most of the weight, and remembers only one candidate for it.
///
/// This is the majority vote of Boyer and Moore (1981): each vote for another one takes from the lead of
/// the candidate, and a candidate without a lead is replaced.
struct MajorityVote: Sendable {
    /// The least lead of a winner, as a part of all weight.
    ///
    /// A candidate with 56 % of it has this lead. Among many equal ones, nearly always none has.
    private static let leadMin = 1.0 / 8

    private var candidate: UsageSubject?
    /// By how much the candidate is ahead of all others together.
    private var lead = 0.0
    /// All weight.
    private var total = 0.0

    /// What has most of the weight; nil if nothing has.
    var winner: UsageSubject? { lead >= total * MajorityVote.leadMin ? candidate : nil }

    mutating func vote(for other: UsageSubject, _ weight: Double) {
        total += weight
        if other == candidate {
            lead += weight
        } else if candidate != nil, lead >= weight {
            lead -= weight
        } else {
            candidate = other
            lead = weight - lead
        }
    }

    /// Reduces all weight to a part of it, because time has passed.
    mutating func age(by factor: Double) {
        lead *= factor
        total *= factor
    }
}
