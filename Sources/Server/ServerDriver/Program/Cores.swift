import NIOCore
import Storage
import SystemCalls

/// The cores for which a server starts threads.
enum Cores {
    private static let text = ProcessEnvironment["AVIARY_CORES"] ?? ""
    private static let chosen = Int(text).flatMap { $0 > 0 ? $0 : nil }

    /// The number in `AVIARY_CORES`, or else that of the machine, container or unit.
    static let count =
        chosen ?? (quotas() + affinity()).filter { $0 > 0 }.reduce(System.coreCount, min)

    static func quotas(in folders: [String] = ControlGroups.folders("cpu")) -> [Int] {
        folders.compactMap { folder in
            let lines = ["max", "cfs_quota_us", "cfs_period_us"].flatMap {
                KernelFile.lines("\(folder)/cpu.\($0)")
            }
            let times = lines.flatMap { $0.split(separator: " ") }.compactMap { Int($0) }.filter {
                $0 > 0
            }
            return times.count == 2 ? (times[0] - 1) / times[1] + 1 : nil
        }
    }

    static func affinity(in status: [Substring] = KernelFile.lines("/proc/self/status")) -> [Int] {
        let key = "Cpus_allowed:"
        return status.filter { $0.hasPrefix(key) }.map {
            $0.dropFirst(key.count).compactMap(\.hexDigitValue?.nonzeroBitCount).reduce(0, +)
        }
    }

    /// The warning about a wrong value; nil if there is none.
    static var warning: String? {
        guard chosen == nil, !text.isEmpty else { return nil }
        return "AVIARY_CORES=\(text) has no effect: it must be a whole number above 0"
    }
}
