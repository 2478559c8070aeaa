import NIOCore
import SystemCalls

/// The cores for which a server starts threads.
enum Cores {
    private static let text = ProcessEnvironment["AVIARY_CORES"] ?? ""
    private static let chosen = Int(text).flatMap { $0 > 0 ? $0 : nil }

    /// The number in `AVIARY_CORES`, or else that of the machine or container.
    static let count = chosen ?? System.coreCount

    /// The warning about a wrong value; nil if there is none.
    static var warning: String? {
        guard chosen == nil, !text.isEmpty else { return nil }
        return "AVIARY_CORES=\(text) has no effect: it must be a whole number above 0"
    }
}
