// What clients use of a server, in figures that can be added, aged and compared.

/// A figure of the accounting.
package enum UsageFigure: Int, CaseIterable, Sendable {
    case requests
    /// The bytes of requests.
    case received
    /// The bytes of answers.
    case sent
    /// The seconds on the server's event loop.
    case time
    /// The notifications that writes have caused.
    case notifications
    /// The sessions that were opened or taken over.
    case sessions
}

/// An amount of each figure.
///
/// The figures are in pairs. One vector of all would need an alignment of 64 bytes, which the frames of
/// asynchronous functions do not have.
package struct Usage: Equatable, Sendable {
    /// The use in a second that no server notices.
    ///
    /// A share of less than that means nothing: the only new session of an hour would be all of them.
    private static let unnoticed = Usage([100, 100_000], [100_000, 0.1], [100, 5])

    /// The use in a second that fills a server.
    ///
    /// Each is near what one server does with two processors (Reference/SPEED.md). A notification counts with
    /// the read that follows it.
    private static let full = Usage([500_000, 1e9], [1e9, 1], [40_000, 3000])

    /// Requests, and their bytes.
    private var input: SIMD2<Double>
    /// The bytes of answers, and seconds.
    private var output: SIMD2<Double>
    /// Notifications and sessions.
    private var others: SIMD2<Double>

    package init() { self.init([0, 0], [0, 0], [0, 0]) }

    private init(_ input: SIMD2<Double>, _ output: SIMD2<Double>, _ others: SIMD2<Double>) {
        (self.input, self.output, self.others) = (input, output, others)
    }

    package subscript(_ figure: UsageFigure) -> Double {
        get {
            switch figure {
            case .requests: input[0]
            case .received: input[1]
            case .sent: output[0]
            case .time: output[1]
            case .notifications: others[0]
            case .sessions: others[1]
            }
        }
        set {
            switch figure {
            case .requests: input[0] = newValue
            case .received: input[1] = newValue
            case .sent: output[0] = newValue
            case .time: output[1] = newValue
            case .notifications: others[0] = newValue
            case .sessions: others[1] = newValue
            }
        }
    }

    package static func += (sum: inout Usage, more: Usage) {
        sum.input += more.input
        sum.output += more.output
        sum.others += more.others
    }

    package static func *= (usage: inout Usage, factor: Double) {
        usage.input *= factor
        usage.output *= factor
        usage.others *= factor
    }

    /// The part of a server that this use in a second fills.
    ///
    /// One kind of load can fill it alone, so the figure with the largest part counts.
    var load: Double {
        let full = Usage.full
        let parts = pointwiseMax(
            pointwiseMax(input / full.input, output / full.output), others / full.others)
        return parts.max()
    }

    /// Returns the share of a total in each figure, or of what a server notices if that is more.
    private func shares(of total: Usage) -> Usage {
        let least = Usage.unnoticed
        return Usage(
            input / pointwiseMax(total.input, least.input),
            output / pointwiseMax(total.output, least.output),
            others / pointwiseMax(total.others, least.others))
    }

    /// Returns the sum of the shares of a total in all figures.
    func weight(in total: Usage) -> Double {
        let shares = shares(of: total)
        return (shares.input + shares.output + shares.others).sum()
    }

    /// Returns the figure in which the use matters most, with its share of the total.
    ///
    /// The weight says how much that matters, from 0 to 1 like the share. Under a light load, even all of the load matters little.
    package func largestShare(
        of total: Usage
    ) -> (figure: UsageFigure, share: Double, weight: Double) {
        let weights = shares(of: total)
        var heaviest = UsageFigure.requests
        for figure in UsageFigure.allCases where weights[figure] > weights[heaviest] {
            heaviest = figure
        }
        let share = total[heaviest] > 0 ? self[heaviest] / total[heaviest] : 0
        // The parts of several servers belong to slightly different moments.
        return (heaviest, min(1, share), min(1, weights[heaviest]))
    }
}
