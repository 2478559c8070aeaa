import Storage
import SystemCalls

/// The cgroups that can limit this process, of version 1 and 2.
enum ControlGroups {
    /// Returns the folders of the process's own group and of all groups around it; some may not exist.
    static func folders(_ controller: Substring) -> [String] {
        KernelFile.lines("/proc/self/cgroup").flatMap { line -> [String] in
            let parts = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard parts.count == 3,
                parts[1].isEmpty || parts[1].split(separator: ",").contains(controller)
            else { return [] }
            let root = parts[1].isEmpty ? "/sys/fs/cgroup" : "/sys/fs/cgroup/\(controller)"
            let names = parts[2].split(separator: "/")
            return (0...names.count).map { names.prefix($0).reduce(root) { "\($0)/\($1)" } }
        }
    }
}
