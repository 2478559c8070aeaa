import Storage
import SystemCalls

/// The memory limits of the process's container or unit, and of the cgroups around it, in bytes.
struct MemoryLimit: Equatable {
    /// Where the kernel kills the process: `memory.max`, in older kernels `memory.limit_in_bytes`.
    private(set) var hard: Int?
    /// The same, or a lower `memory.high`, from which the kernel throttles the process.
    private(set) var least: Int?
    /// The cgroup with the least limit.
    private var folder: String?

    /// Reads the present limits; one above the machine's memory counts as none.
    init(
        folders: [String] = ControlGroups.folders("memory"),
        machine: Int = Int(OwnMachine.memorySize),
        lines: (String) -> [Substring] = KernelFile.lines
    ) {
        for group in folders {
            for name in ["max", "limit_in_bytes", "high"] {
                guard let size = lines("\(group)/memory.\(name)").first.flatMap({ Int($0) }),
                    size > 0, size < machine
                else { continue }
                if name != "high" { hard = min(hard ?? .max, size) }
                if size < least ?? .max { (least, folder) = (size, group) }
            }
        }
    }

    /// Measures the use of the least limit, or else of the machine; nil if the system does not tell.
    func use(lines: (String) -> [Substring] = KernelFile.lines) -> MemoryUse? {
        func number(_ name: String, in file: [Substring]) -> Int? {
            let words = file.first { $0.utf8.starts(with: name.utf8) }?.split(
                whereSeparator: \.isWhitespace)
            return words?.dropFirst().first.flatMap { Int($0) }
        }
        guard let own = number("RssAnon:", in: lines("/proc/self/status")) else { return nil }
        if let least, let folder {
            let file = lines(folder + "/memory.stat")
            // Version 1 has the first, and version 2 the others.
            let parts = ["total_rss ", "anon ", "sock "].compactMap { number($0, in: file) }
            return MemoryUse(size: least, used: parts.reduce(0, +), own: own << 10)
        }
        let file = lines("/proc/meminfo")
        guard let all = number("MemTotal:", in: file), let free = number("MemAvailable:", in: file)
        else { return nil }
        return MemoryUse(size: all << 10, used: (all - free) << 10, own: own << 10)
    }
}
