import AviaryJute
import AviaryRecords

extension Replica {
    /// Logs an exceeded limit, at most once in 10 seconds.
    func noteExceeded(_ exceeded: ExceededQuota) {
        preparation.exceededQuota = nil
        if exceeded.isRefused {
            statistics.quotaRefusals[exceeded.path.topName, default: 0] += 1
        }
        let time = now.monotonicMilliseconds
        if let last = statistics.quotaNotedAt, time - last < 10_000 { return }
        statistics.quotaNotedAt = time
        log(.warning, exceeded.text)
    }
}

extension Path {
    /// The first name in the path.
    var topName: ByteString {
        let names = bytes.split(separator: UInt8(ascii: "/"), maxSplits: 1)
        return ByteString(Array(names.first ?? []))
    }
}
