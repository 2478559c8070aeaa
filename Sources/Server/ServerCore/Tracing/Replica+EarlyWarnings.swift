import AviaryJute
import AviaryRecords
import Configuration
import Tree

// Warns before something hurts: an answer that clients refuse, a change that notifies too many
// clients, a full disk.

extension Replica {
    // MARK: Answers near jute.maxbuffer

    /// Warns if clients may soon refuse an answer that was just sent.
    func checkAnswer(_ type: OpCode, _ path: Path?, _ size: Int) {
        guard settings.tracing.warnsAhead, size >= settings.largeAnswerSize, let path,
            let index = tree.find(path.bytes.rawSpan)
        else { return }
        let isList = type == .getChildren || type == .getChildren2
        guard isList || type == .getData else { return }
        warn(
            EarlyWarnings.Subject(path: path, registry: isList ? .child : .data),
            EarlyWarnings.Finding(size: size, childCount: tree.childCount(of: index)))
    }

    /// Warns about znodes that clients may soon be unable to read, although none has tried yet.
    ///
    /// They have grown since the last call, or they were in the files or the snapshot that this server
    /// has read.
    @inline(never)
    func checkLargeZnodes() {
        checkCounters()
        for znode in tree.takeLargeZnodes() {
            guard let index = tree.find(znode.path) else { continue }
            let count = tree.childCount(of: index)
            // While the files were read, the znode may have become smaller again.
            let size =
                znode.listSize.map { $0 / max(1, znode.childCount) * count }
                ?? tree.dataLength(of: index) + 4
            guard size + ReplicaSettings.answerFrameSize >= settings.largeAnswerSize else {
                continue
            }
            warn(
                EarlyWarnings.Subject(
                    path: znode.path, registry: znode.listSize == nil ? .data : .child),
                EarlyWarnings.Finding(
                    size: size + ReplicaSettings.answerFrameSize, childCount: count))
        }
    }

    private func warn(_ subject: EarlyWarnings.Subject, _ finding: EarlyWarnings.Finding) {
        guard warnings.found(answer: finding, about: subject) else { return }
        let isList = subject.registry == .child
        let limit = settings.keys.requestSizeMax
        let isOver = finding.size - 4 > limit
        log(
            .warning,
            (isList
                ? "The list of the \(finding.childCount) children of \(subject.path.inLog)"
                : "The answer with the data of \(subject.path.inLog)")
                + " has \(finding.size - 4) bytes. "
                + (isOver ? "This is more than" : "With more than")
                + " \(limit) (jute.maxbuffer), clients close the connection and cannot read it. "
                + (isList
                    ? "Delete children, or spread them over several znodes"
                    : "Store less in this znode"))
    }

    // MARK: Changes that notify many clients

    /// The time that a notification and the read after it cost, in nanoseconds, without the data.
    ///
    /// Measured with 5,000 clients: 24 µs each with 100 bytes of data, 28 µs with 10 kB. With 300 kB it
    /// was 115 µs, and with 900 kB 380 µs.
    private static let notificationCost = 25_000
    /// The time for which a change may keep the server busy, in nanoseconds.
    ///
    /// A leader that sends no heartbeat for 400 ms is replaced.
    private static let stormMin = 250_000_000
    /// The number of new watches of a znode after which the cost is estimated again.
    private static let watchStep = 8
    /// The number of notifications beside which an estimate costs next to nothing.
    private static let manyNotifications = 100

    /// Sets a watch.
    func watch(
        _ path: Path, in registry: WatchRegistry, _ watcher: WatcherID,
        _ modes: WatchModes = .standard
    ) {
        let count = watches.add(watcher, path, in: registry, modes: modes)
        if count > 0, count % Replica.watchStep == 0 { checkCrowd(path, registry, count) }
    }

    /// Looks again at a znode that has just changed: its watches may last, and it may have grown.
    func checkCrowd(after event: TreeEvent, notified count: Int) {
        guard count >= Replica.manyNotifications, event.kind != .deleted else { return }
        let registry = event.kind == .childrenChanged ? WatchRegistry.child : .data
        checkCrowd(event.path, registry, watches.count(of: event.path, in: registry))
    }

    /// Warns if the next change of a znode will keep the server busy.
    ///
    /// Every client is notified, and most clients then read the znode again.
    @inline(never)
    private func checkCrowd(_ path: Path, _ registry: WatchRegistry, _ count: Int) {
        guard settings.tracing.warnsAhead else { return }
        let cost = stormCost(path, registry, count)
        guard cost >= Replica.stormMin else { return }
        let subject = EarlyWarnings.Subject(path: path, registry: registry)
        guard warnings.found(crowd: EarlyWarnings.Finding(size: cost), about: subject) else {
            return
        }
        log(
            .warning,
            "The next change of \(registry == .data ? "" : "the children of ")\(path.inLog) "
                + "notifies \(count) clients of this server at once. If each of them reads it "
                + "again, all others wait for about \(cost / 1_000_000) ms. Let fewer clients "
                + "watch it, or store less there")
    }

    /// Returns the time that the next change of a znode takes, in nanoseconds.
    private func stormCost(_ path: Path, _ registry: WatchRegistry, _ count: Int) -> Int {
        var size = 0
        if let index = tree.find(path.bytes.rawSpan) {
            // A name has some 28 bytes with its length.
            size = registry == .data ? tree.dataLength(of: index) : 28 * tree.childCount(of: index)
        }
        // A byte takes 0.4 nanoseconds.
        return count * (Replica.notificationCost + size * 2 / 5)
    }

    // MARK: Disks

    /// Warns about disks that will soon be full, and looks at earlier warnings again.
    ///
    /// The driver calls this once a minute.
    package func measured(_ disks: [DiskSpace], _ now: Moment) {
        self.now = now
        for disk in disks {
            let size = disk.hasSnapshots ? database.snapshotSize : 0
            let danger = self.disks[disk.name, default: DiskForecast()].measured(
                disk.freeBytes, purgeable: disk.purgeableBytes ?? 0, snapshotSize: size,
                now.monotonicMilliseconds)
            guard let danger else { continue }
            log(.warning, disk.warning(danger))
        }
        // There may be more such znodes than the server has named.
        if znodesWithoutACL != warnings.znodesWithoutACL { reportUnknownACLs() }
        warnings.review(
            answerMin: settings.largeAnswerSize,
            answerSize: { subject, finding in
                guard let index = tree.find(subject.path.bytes.rawSpan) else { return 0 }
                if subject.registry == .data { return tree.dataLength(of: index) }
                return finding.size / max(1, finding.childCount) * tree.childCount(of: index)
            },
            crowdMin: Replica.stormMin,
            crowdCost: {
                stormCost($0.path, $0.registry, watches.count(of: $0.path, in: $0.registry))
            })
    }
}

extension DiskSpace {
    /// Returns the line for the log.
    fileprivate func warning(_ danger: DiskForecast.Danger) -> String {
        let free = "\(freeBytes >> 20) MiB are free at \(path) (\(name))"
        let end =
            ". A server stops when its disk is full. Make room, or "
            + (purgeableBytes == nil
                ? "let the server delete old files: autopurge.purgeInterval=1"
                : "use a larger disk")
        switch danger {
        case .isNearlyFull:
            return "Only " + free
                + (hasSnapshots ? ": the next snapshot and the log need more" : "") + end
        case .fillsUp(let time):
            let minutes = time / 60_000
            let words = minutes < 90 ? "\(minutes) minutes" : "\(minutes / 60) hours"
            return free + ", and at the growth of the last hour the disk is full in \(words)" + end
        }
    }
}
