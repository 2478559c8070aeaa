import NIOCore
import Storage
import SystemCalls

/// The memory limit of the process, at which the kernel kills it.
///
/// It comes from the container or the unit (`memory.max`, in older kernels
/// `memory.limit_in_bytes`).
///
/// `MemoryBudget` divides it.
enum MemoryLimit {
    /// The limit in bytes; nil if only the memory of the machine limits the process.
    static let bytes: Int64? = {
        let limits = ControlGroups.folders("memory").flatMap {
            [$0 + "/memory.max", $0 + "/memory.limit_in_bytes"]
        }.compactMap {
            KernelFile.lines($0).first.flatMap { Int64($0) }
        }
        return limits.min().flatMap { $0 < OwnMachine.memorySize ? $0 : nil }
    }()

    /// Returns a fraction of the limit, but not more than `most`.
    static func share(_ part: Int64, most: Int) -> Int {
        bytes.map { min(most, Int(clamping: $0 / part)) } ?? most
    }

}

/// Warns once when memory is nearly used up.
///
/// It warns again only after the use has dropped clearly in between.
struct MemoryWatch {
    static let interval = TimeAmount.seconds(1)
    let limit: Int64
    private var hasSaid = false
    /// The lowest use since the last `wantsTrim`.
    private var lowest: Int64 = 0

    init(limit: Int64) { self.limit = limit }

    /// Returns whether the allocator should give back what a burst has left.
    mutating func wantsTrim(at bytes: Int64) -> Bool {
        lowest = min(lowest, bytes)
        guard bytes > limit / 2, bytes - lowest > limit / 16 else { return false }
        lowest = bytes
        return true
    }

    /// Returns the warning for the current memory use, or nil.
    mutating func used(_ bytes: Int64) -> String? {
        let (share, _) = bytes.multipliedReportingOverflow(by: 100)
        if share < limit * 70 { hasSaid = false }
        guard share >= limit * 85, !hasSaid else { return nil }
        hasSaid = true
        return "\(bytes >> 20) of \(limit >> 20) MB of memory are used. At the limit the kernel "
            + "kills this server. Raise the limit, or delete znodes"
    }
}
