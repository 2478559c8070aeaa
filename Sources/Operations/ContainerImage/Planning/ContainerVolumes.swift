// The folders of the data: the volume that is mounted, at the path of any known image.

/// The mount points of a container, from `/proc/self/mountinfo`.
struct ContainerMounts {
    private let points: Set<String>

    /// Parses the kernel's list, in which the fifth word of a line is a mount point.
    init(_ text: String) {
        points = Set(
            text.split(separator: "\n").compactMap { line in
                let words = line.split(separator: " ", maxSplits: 5)
                return words.count > 4 ? String(words[4]) : nil
            })
    }

    /// Whether the path, or a folder between `top` and the path, is a mount point.
    func reach(_ path: String, under top: String) -> Bool {
        var path = Substring(path)
        while path.hasPrefix(top) {
            if points.contains(String(path)) { return true }
            path = path.lastIndex(of: "/").map { path[..<$0] } ?? ""
        }
        return false
    }
}

extension ContainerServerPlanner {
    /// The folders of the data and of its log, if no variable sets them.
    ///
    /// This image contains the folders of all known images, so that a new volume there gets the
    /// right owner. Only mounted folders count.
    var volumes: (data: String, logs: String) {
        let mounts = ContainerMounts(situation.read("/proc/self/mountinfo") ?? "")
        let bitnami = "/bitnami/zookeeper/data"
        if mounts.reach(bitnami, under: "/bitnami") { return (bitnami, bitnami) }
        let data = "/var/lib/zookeeper/data", logs = "/var/lib/zookeeper/log"
        let top = "/var/lib/zookeeper"
        switch (mounts.reach(data, under: top), mounts.reach(logs, under: top)) {
        case (true, true): return (data, logs)
        case (true, false): return (data, data)
        case (false, true): return ("/data", logs)
        case (false, false): return ("/data", "/datalog")
        }
    }
}
