// The folders of the data: the volume that is mounted, at the path of any known image.

/// The mount points of a container, from `/proc/self/mountinfo`.
struct ContainerMounts {
    /// Whether each mount outlives `docker compose down`, or the pod.
    private(set) var points: [String: Bool] = [:]

    /// Parses the kernel's list, in which the fourth word of a line is the source, and the fifth a mount point.
    init(_ text: String) {
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ", maxSplits: 5)
            guard words.count > 4, words[4] != "/" else { continue }
            // An engine names an anonymous volume by 64 digits.
            let parts = words[3].split(separator: "/").filter { $0 != "_data" }.suffix(2)
            let isAnonymous = parts.first == "volumes" && parts.last?.count { $0.isHexDigit } == 64
            points[String(words[4])] =
                !isAnonymous && !line.contains(" - tmpfs ") && !words[3].contains("~empty-dir/")
        }
    }

    func isLasting(_ path: String) -> Bool {
        points.filter { (path + "/").hasPrefix($0.key + "/") }.max { $0.key < $1.key }?.value
            ?? false
    }

    /// Whether the path, or a folder between `top` and the path, is a mount point.
    func reach(_ path: String, under top: String) -> Bool {
        var path = Substring(path)
        while path.hasPrefix(top) {
            if points[String(path)] != nil { return true }
            path = path.lastIndex(of: "/").map { path[..<$0] } ?? ""
        }
        return false
    }
}

extension ContainerServerPlanner {
    private var mounts: ContainerMounts {
        ContainerMounts(situation.read("/proc/self/mountinfo") ?? "")
    }

    private func has(_ kind: String, in folder: String) -> Bool {
        situation.list(folder + "/version-2")?.contains { $0.hasPrefix(kind) } ?? false
    }

    /// Keeps the log beside the snapshots if it is there, or if a new one would not last as they do.
    ///
    /// With a subfolder, the official image would start from the snapshots alone. It refuses this layout
    /// until a variable names the log's folder.
    mutating func placeLog(beside data: String) {
        guard situation.isContainer, settings.isDefault("dataLogDir"),
            let logs = settings["dataLogDir"], logs != data, !has("log.", in: logs)
        else { return }
        // A folder that cannot be read may have a log.
        let isNew = situation.list(logs)?.contains("version-2") == false
        guard has("log.", in: data) || isNew && mounts.isLasting(data) && !mounts.isLasting(logs)
        else { return }
        settings.set("dataLogDir", data, ContainerSettings.defaultSource)
        notes.append(
            "the log is in \(data), so that it lasts as long as the snapshots. Before you change to "
                + "another image or to Aviary 0.4, set ZOO_DATA_LOG_DIR=\(data)")
    }

    /// Refuses a start beside the data of another image, and warns if data would end with the container.
    mutating func checkVolumes(_ plan: inout ContainerPlan) throws(ContainerProblems) {
        guard situation.isContainer, let data = plan.storage.first, let logs = plan.storage.last
        else { return }
        let mounts = mounts
        try checkConfluent(data, logs, &plan)
        guard !has("snapshot.", in: data) else {
            guard mounts.isLasting(data), !mounts.isLasting(logs), settings.isDefault("dataLogDir")
            else { return }
            return notes.append(
                "warning: \(data) outlives this container, but the log in \(logs) does not. To move the log, stop "
                    + "the container, and type: docker run --rm --volumes-from CONTAINER IMAGE sh -c "
                    + "'mv \(logs)/version-2/log.* \(data)/version-2'")
        }
        let passing = Set(plan.storage).filter { !mounts.isLasting($0) }.sorted()
        let unused = mounts.points.filter {
            $0.value && $0.key.contains("zookeeper") && $0.key != logs
        }.keys
            .flatMap { [$0, $0 + "/data"] }.sorted()
        if passing.contains(data), settings.isDefault("dataDir"),
            let old = unused.first(where: { has("snapshot.", in: $0) })
        {
            throw ContainerProblems(
                "\(old) has the data of a server, but this one would begin an empty tree in \(data). Set "
                    + "ZOO_DATA_DIR=\(old), and ZOO_DATA_LOG_DIR to the folder that has version-2/log.*"
            )
        }
        let lasting =
            plan.storage.first(where: mounts.isLasting)
            ?? unused.first {
                mounts.points[$0] != nil && ($0.hasSuffix("/data") || data.hasPrefix($0))
            }
        guard let lasting, !passing.isEmpty else { return }
        notes.append(
            "warning: \(lasting) outlives this container, but the data in \(passing.joined(separator: " and ")) does not. "
                + "Mount a named volume there too")
    }

    /// An engine hands an anonymous volume on only if the new image declares its path.
    private mutating func checkConfluent(
        _ data: String, _ logs: String, _ plan: inout ContainerPlan
    ) throws(ContainerProblems) {
        let isConfluent = ["ZOOKEEPER_CLIENT_PORT", "ZOOKEEPER_SECURE_CLIENT_PORT"].contains {
            situation.variables[$0] != nil
        }
        guard isConfluent, settings.isDefault("dataLogDir"),
            !has("log.", in: logs)
        else { return }
        let cure =
            "'docker volume ls -f dangling=true' lists its volumes: mount them at /var/lib/zookeeper/data and "
            + "/var/lib/zookeeper/log"
        let mark = data + "/aviary-volume"
        let hasLogVolume = logs == "/var/lib/zookeeper/log"
        guard has("snapshot.", in: data) else {
            if hasLogVolume { return }
            if data == logs {
                plan.files.append(ContainerPlan.File(path: mark, text: "The log is here too.\n"))
            }
            return notes.append(
                "this server begins without data. If it replaces a container of Confluent's image, \(cure)"
            )
        }
        let isLogNew = hasLogVolume && situation.list(logs + "/version-2") == nil
        guard data == logs || isLogNew, situation.read(mark) == nil,
            situation.read(data + "/identity") == nil
        else { return }
        throw ContainerProblems(
            "\(data) has a snapshot, but the log of the former container is missing. \(cure). If no client has ever "
                + "written, set ZOO_DATA_LOG_DIR=\(logs)")
    }

    /// The folders of the data and of its log, if no variable sets them.
    ///
    /// This image contains the folders of all known images, so that a new volume there gets the
    /// right owner. Only mounted folders count.
    var volumes: (data: String, logs: String) {
        let mounts = mounts
        let bitnami = "/bitnami/zookeeper/data"
        if mounts.reach(bitnami, under: "/bitnami") { return (bitnami, bitnami) }
        let data = "/var/lib/zookeeper/data", logs = "/var/lib/zookeeper/log"
        let top = "/var/lib/zookeeper"
        // After a change from the usual image to the one with Confluent's volumes.
        if has("log.", in: "/datalog"), !has("snapshot.", in: data), !mounts.isLasting(data) {
            return ("/data", "/datalog")
        }
        switch (mounts.reach(data, under: top), mounts.reach(logs, under: top)) {
        case (true, true): return (data, logs)
        case (true, false): return (data, data)
        case (false, true): return ("/data", logs)
        case (false, false): return ("/data", "/datalog")
        }
    }
}
