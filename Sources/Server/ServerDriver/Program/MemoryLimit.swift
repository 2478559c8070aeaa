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
        var isTop = true
        for group in folders {
            var sizes = ["max", "limit_in_bytes", "high"].map { name in
                (name, lines("\(group)/memory.\(name)").first.flatMap { Int($0) })
            }
            // With version 1, a container sees the limit of its parents only as a line in its top group.
            // That file is slow at the machine's own root, which alone has `sane_behavior`.
            if sizes[1].1 != nil, exchange(&isTop, with: false),
                lines(group + "/cgroup.sane_behavior").isEmpty
            {
                let file = lines(group + "/memory.stat")
                sizes.append(("parents", Self.number("hierarchical_memory_limit ", in: file)))
            }
            for (name, size) in sizes {
                guard let size, size > 0, size < machine else { continue }
                if name != "high" { hard = min(hard ?? .max, size) }
                if size < least ?? .max { (least, folder) = (size, group) }
            }
        }
    }

    /// Returns the last number in the line with this name.
    private static func number(_ name: String, in file: [Substring]) -> Int? {
        let line = file.first { $0.utf8.starts(with: name.utf8) }
        return line?.split(whereSeparator: \.isWhitespace).compactMap { Int($0) }.last
    }

    /// Measures the use of the least limit, or else of the machine; nil if the system does not tell.
    func use(lines: (String) -> [Substring] = KernelFile.lines) -> MemoryUse? {
        let number = Self.number(_:in:)
        let status = lines("/proc/self/status")
        // gVisor has only the second, which also counts the program's code.
        guard let own = number("RssAnon:", status) ?? number("VmRSS:", status) else { return nil }
        if let least, let folder {
            let file = lines(folder + "/memory.stat")
            // Version 1 has the first, and version 2 the others.
            let parts = ["total_rss ", "anon ", "sock "].compactMap { number($0, file) }
            return MemoryUse(size: least, used: parts.reduce(0, +), own: own << 10)
        }
        let file = lines("/proc/meminfo")
        guard let all = number("MemTotal:", file), let free = number("MemAvailable:", file)
        else { return nil }
        let used = max(0, all - free) << 10
        return MemoryUse(
            size: all << 10, used: used - Self.cacheOfZFS(in: used, lines), own: own << 10)
    }

    /// Returns the part of the used memory that ZFS would give back; the kernel counts all its cache as used.
    private static func cacheOfZFS(in used: Int, _ lines: (String) -> [Substring]) -> Int {
        let zfs = lines("/proc/spl/kstat/zfs/arcstats")
        let cache = (number("size ", in: zfs) ?? 0) - (number("c_min ", in: zfs) ?? 0)
        guard cache > 0, cache <= used else { return 0 }
        // In LXC the cache is the host's, while lxcfs mounts the container's own figures over the kernel's.
        let isOfContainer = lines("/proc/self/mountinfo").contains {
            $0.split(separator: " ").dropFirst(4).first == "/proc/meminfo"
        }
        return isOfContainer ? 0 : cache
    }
}
