import AviaryRecords
import Configuration

/// What a server tells about single requests, and about trouble that is still to come.
package struct TracingSettings: Equatable, Sendable {
    /// The milliseconds from which a request counts as slow (`aviary.slowRequestMs`); 0 is never.
    package var slowMilliseconds: Int64 = 0
    /// Whether the driver exports requests as spans (`aviary.otlpEndpoint`).
    package var exportsSpans = false
    /// Whether the log warns before an answer, a change or a disk causes trouble.
    package var warnsAhead = false

    /// Creates settings with which the server tells nothing.
    package init() {}
}

extension ReplicaSettings {
    /// The bytes of an answer without its data or its list: the length, the header and the stat.
    static let answerFrameSize = 4 + 16 + Stat.size
    /// An answer of less than this size is never large, even if clients may send only small requests.
    private static let largeAnswerSizeMin = 64 << 10

    /// The size of an answer from which the log warns that clients may soon refuse it, in bytes.
    var largeAnswerSize: Int {
        max(ReplicaSettings.largeAnswerSizeMin, keys.requestSizeMax / 4 * 3)
    }

    /// The same without the frame; no size is large if the log does not warn.
    var largeZnodeSize: Int {
        tracing.warnsAhead ? largeAnswerSize - ReplicaSettings.answerFrameSize : .max
    }
}
