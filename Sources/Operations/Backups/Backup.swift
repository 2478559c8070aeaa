package import AviaryRecords
internal import DataHistory
package import Messages
package import ServerHosts
internal import Storage
import SystemCalls

/// Keeps a copy of an ensemble's history, with an observer of its own.
package final class Backup {
    /// What the user wants.
    package struct Settings: Sendable {
        /// For how long every moment can be restored, in milliseconds; nil for ever.
        package var keep: Int64?
        /// The command that gets the stream; nil if there is none.
        package var command: String?
        /// The time after which the command gets a new stream, in milliseconds; nil for never.
        package var rotate: Int64?
        /// The time between two trial restores, in milliseconds; nil for none.
        package var trial: Int64?
        /// Whether the backup ends if its command fails ten times and has never worked.
        package var givesUp = true
        /// Finds where the members tell of their clients, as far as this program can ask or read it.
        package var clients: @Sendable (Membership) -> [ClientSource] = { _ in [] }
        /// Whether there is a file with the servers' secret, which can appear while the backup runs.
        var hasSecretFile: @Sendable () -> Bool = { false }

        /// Creates the settings of a backup that keeps everything.
        package init() {}
    }

    /// The pauses before the observer starts again after a failure, in seconds.
    private static let pauses = 1.0...60.0
    /// How long a snapshot may take before the backup asks for it again, in seconds.
    private static let snapshotTimeout = 60.0
    /// The pause between two looks at the servers' records of their clients, in seconds.
    private static let copyPause = 3.0
    /// The free space below which no file waits for a late command, in bytes.
    private static let freeSpaceMin: Int64 = 64 << 20

    private let files: BackupFiles
    private let settings: Settings
    private let say: @Sendable (Message) -> Void
    private let find: () async throws -> ObservedEnsemble
    private let fileSystem = POSIXFileSystem()

    private var ensemble: ObservedEnsemble
    private var observer: any Observer
    private(set) var watch = ObserverWatch()
    private let auditor: Auditor
    private let trial: TrialRestore
    /// Gets each status, and the time up to which the folder and the command have everything.
    var report: ((BackupStatus, Int64?) -> Void)?
    private(set) var stream: StreamRun?
    private var need: SnapshotNeed
    /// How far an earlier run has come; nil if the backup is new.
    private let former: BackupEnd?
    private(set) var last: Zxid
    private var problem: String?
    /// When the observer starts again after a failure; nil while it runs.
    private var restartAt: Double?
    private var pause = Backup.pauses.lowerBound
    /// Whether the next start of the observer is no failure.
    private var isRestarting = false
    private(set) var hasBegun = false
    private var nextUpkeep = 0.0
    private let clients: ClientCollector
    private var nextCopy = 0.0
    private var since: Int64?
    private var keepClock: KeepClock
    private var snapshotAskedAt = -Backup.snapshotTimeout

    /// Begins the backup of the ensemble that `find` describes.
    ///
    /// `say` gets what the user should know.
    package init(
        to files: BackupFiles, _ settings: Settings, say: @escaping @Sendable (Message) -> Void,
        find: @escaping () async throws -> ObservedEnsemble
    ) async throws {
        self.files = files
        self.settings = settings
        self.say = say
        self.find = find
        clients = ClientCollector(settings.clients)
        ensemble = try await find()
        watch.advice = ensemble.advice
        _ = try files.write(ensemble)
        former = try BackupEnd(of: files, in: fileSystem)
        last = former?.zxid ?? .zero
        since = try files.earliest()
        need = SnapshotNeed(keep: settings.keep)
        keepClock = KeepClock(in: fileSystem)
        auditor = Auditor(of: files.path)
        trial = TrialRestore(of: files.path)
        observer = ensemble.observer(of: files)
        if let command = settings.command {
            stream = StreamRun(
                command, of: files.path, rotate: settings.rotate, givesUp: settings.givesUp
            ) {
                say(Message($0))
            }
        }
    }

    /// What describes a container beside the servers; nil if they run elsewhere.
    package var container: NetworkContainer? { ensemble.container }

    /// Runs until `isOver`, which waits for some time, returns true.
    package func run(until isOver: (Duration) async -> Bool) async throws {
        defer { writeStatus(isOver: true) }
        while await !isOver(.milliseconds(200)) {
            if let failure = stream?.failure {
                throw LauncherError(
                    "\(failure), again and again. Run it by hand, with a file as its input")
            }
            do { try await step() } catch let error as StorageError { failed(error) }
        }
        observer.stop()
        while observer.ending == nil, restartAt == nil { MonotonicClock.sleep(milliseconds: 10) }
        if hasBegun, let part = try? files.part { clients.finish(into: part, ensemble.members) }
        stream?.stop()
        while stream?.isOver == false { MonotonicClock.sleep(milliseconds: 10) }
    }

    /// Goes on after an error of the disk, which is often full for some time.
    private func failed(_ error: StorageError) {
        let text = String(describing: error)
        if problem != text { say(Message(text)) }
        problem = text
        if observer.ending != nil, restartAt == nil { delay(MonotonicClock.seconds()) }
    }

    private func step() async throws {
        let now = MonotonicClock.seconds()
        if observer.takeSuccessor() {
            let part = try files.part
            say(
                "the ensemble's history does not continue the backup. What came before stays, and "
                    ++ "\(part) begins")
            hasBegun = false
            watch.replaced(at: Int64(now * 1000))
        }
        if let restartAt {
            if now >= restartAt { restart() }
        } else if let ending = observer.ending {
            try ended(ending, now)
        }
        for warning in observer.takeWarnings() { watch.warned(warning) }
        let condition = restartAt == nil ? observer.look() : .init()
        let wall = WallClock.milliseconds()
        // The user knows already why an observer that rests is not in step.
        let isResting = restartAt != nil
        for action in watch.looked(condition, now: Int64(now * 1000), wall: wall) where !isResting {
            try await perform(action)
        }
        if watch.isInStep {
            (last, problem, pause) = (condition.last, nil, Backup.pauses.lowerBound)
            if !hasBegun { try files.begin(at: wall, condition.last) }
            hasBegun = true
            if ensemble.identity == nil, try !files.claimPart(for: condition) { try leavePart() }
        }
        writeStatus()
        guard now >= nextUpkeep else { return }
        nextUpkeep = now + 1
        if !ensemble.hasSecretFile, settings.hasSecretFile() { try await perform(.findMembers) }
        upkeep(now, wall)
    }

    // MARK: The observer

    private func perform(_ action: ObserverWatch.Action) async throws {
        switch action {
        case .say(let text): say(Message(text))
        case .findMembers:
            // Without an answer the former members are still the best guess.
            guard let found = try? await find(), found != ensemble else { return }
            ensemble = found
            let former = try files.part
            guard try files.write(found) else { return }
            let part = try files.part
            if part != former {
                say("the ensemble was recovered. What came before stays, and \(part) begins")
            }
            isRestarting = true
            observer.stop()
        case .beginPart:
            say("the ensemble has an older history than the backup")
            try leavePart()
        }
    }

    private func leavePart() throws {
        try beginPart()
        observer.stop()
    }

    /// Makes the next part of the history, from which the observer starts the next time.
    private func beginPart() throws {
        let former = try files.part
        let next = try files.nextPart().data
        isRestarting = true
        say("what came before stays in \(former), and \(next) begins")
    }

    private func ended(_ ending: ObserverEnding, _ now: Double) throws {
        if try isRestarting || repaired(after: ending, now) { restart() }
    }

    /// Returns whether the observer can start again at once after a failure.
    private func repaired(after ending: ObserverEnding, _ now: Double) throws -> Bool {
        // What a server advises after a semicolon is for its operator.
        let cause =
            ending.reason?.split(separator: "; ").first.map(String.init)
            ?? "it exited with code \(ending.code)"
        let reason = Message(cause) ++ ending.advice
        // A wrong setting does not become right.
        guard hasBegun || watch.complete != nil || ![2, 3].contains(ending.code) else {
            throw LauncherError("the observer cannot start: " ++ reason)
        }
        if let damage = try damage() {
            name(damage)
            try beginPart()
            // An older snapshot must not go because of this one.
            let damaged = try DataPlace(at: damage.path, in: fileSystem).snapshots.first
            if let damaged { try setAside(damaged) }
            return true
        }
        say("the observer has stopped: \(reason). It starts again in \(Int(pause)) s")
        problem = reason.plainText
        delay(now)
        return false
    }

    /// Lets the observer rest, each time longer.
    private func delay(_ now: Double) {
        restartAt = now + pause
        pause = min(pause * 2, Backup.pauses.upperBound)
    }

    private func restart() {
        do {
            _ = try files.write(ensemble)
            hasBegun = try fileSystem.exists(BackupFolder.sinceFile(of: files.part))
            observer = ensemble.observer(of: files)
            (isRestarting, restartAt) = (false, nil)
        } catch {
            // Often the disk is full.
            problem = String(describing: error)
            delay(MonotonicClock.seconds())
        }
    }

    /// Returns the damage that prevents a start; nil if there is none.
    private func damage() throws -> StorageError? {
        let place = try DataPlace(DataDirectories(data: try files.part), in: fileSystem)
        guard let snapshot = place.snapshots.last else {
            // The only one was damaged, and no server starts from a log alone.
            guard let log = place.logs.first else { return nil }
            return StorageError(.damaged, "there is no snapshot before it", path: log.path)
        }
        do throws(StorageError) {
            _ = try PastTree.load(snapshot, place.logs, in: fileSystem) { _ in Zxid(.max) }
            return nil
        } catch { return error.code == .damaged ? error : nil }
    }

    // MARK: Files

    private func upkeep(_ now: Double, _ wall: Int64) {
        for damage in auditor.takeDamage() { replace(damage) }
        if let damage = stream?.damage { leave(damage) }
        auditor.run()
        if let interval = settings.trial, hasBegun, watch.isInStep {
            trial.run(every: interval, reaching: last, say: say)
        }
        if now >= nextCopy, hasBegun, let part = try? files.part {
            nextCopy = now + Backup.copyPause
            clients.run(into: part, ensemble.members)
        }
        since = try? files.earliest()
        do {
            let parts = try files.list { auditor.checked(in: $0) }
            if let part = parts.last, watch.isInStep { try askForSnapshot(part, now, wall) }
            if let keep = settings.keep { try remove(from: parts, keeping: keep, now, wall) }
        } catch { problem = String(describing: error) }
    }

    private func remove(
        from parts: [KeepRule.Part], keeping keep: Int64, _ now: Double, _ wall: Int64
    ) throws {
        let free = (try? fileSystem.freeSpace(at: files.path)) ?? .max
        let position = stream?.position
        var needed = position
        func choose(_ parts: [KeepRule.Part], at time: Int64) -> [String] {
            needed = position
            return KeepRule.outdated(
                parts, before: time - keep, needed: &needed,
                isDiskFull: free < Backup.freeSpaceMin)
        }
        guard !choose(parts, at: wall).isEmpty,
            let time = keepClock.time(wall, parts, now: now)
        else { return }
        let outdated = choose(keepClock.corrected(parts, latest: time), at: time)
        if position != nil, needed == nil {
            stream?.restart(
                because: "the command was too late, so a part of the history was deleted before it "
                    + "had read it", isLost: true)
        }
        try files.remove(files.sparingOtherEnsembles(outdated, say: say))
    }

    private func askForSnapshot(_ part: KeepRule.Part, _ now: Double, _ wall: Int64) throws {
        guard now - snapshotAskedAt > Backup.snapshotTimeout else { return }
        guard let newest = part.snapshots.last else {
            // The only one was damaged.
            (snapshotAskedAt, need) = (now, SnapshotNeed(keep: settings.keep))
            return observer.takeSnapshot()
        }
        var logged: Int64 = 0
        if last > newest.file.zxid {
            for log in part.logs where log.zxid > newest.file.zxid {
                logged += try fileSystem.size(of: log.path)
            }
        }
        let isDue = need.isDue(
            age: wall - newest.time, size: try fileSystem.size(of: newest.file.path),
            logged: logged)
        guard isDue else { return }
        snapshotAskedAt = now
        observer.takeSnapshot()
    }

    private func name(_ damage: StorageError) {
        let damage = DamageSearch.located(damage, in: fileSystem)
        let place = damage.offset.map { " at offset \($0)" } ?? ""
        say("\(damage.path) is damaged\(place): \(damage.message)")
    }

    /// Names a damaged file, and begins anew with what the ensemble has.
    private func replace(_ damage: Auditor.Damage) {
        var damage = damage
        if !damage.isTold { name(damage.error) }
        damage.isTold = true
        do {
            // The ensemble cannot send what a former part has lost.
            let isPresent = try damage.part == files.part
            if damage.file.kind == .snapshot {
                try setAside(damage.file)
                guard isPresent else { return }
                need.request()
                snapshotAskedAt = -Backup.snapshotTimeout
                say("a new snapshot begins")
                // The command may have got the damaged one.
                stream?.restart(because: "the command has got a damaged snapshot", isLost: false)
            } else if isPresent {
                // No transaction after the damage can be restored from this log.
                try leavePart()
            }
            auditor.settled(damage)
        } catch {
            problem = String(describing: error)
            auditor.postpone(damage)
        }
    }

    /// Begins the next part if the stream has stopped at damage in the present one.
    ///
    /// The auditor reads each file only once, so it misses a file that is damaged later.
    private func leave(_ damage: BackupStream.Damage) {
        do {
            guard try damage.part == files.part else { return }
            try beginPart()
            name(damage.error)
            observer.stop()
        } catch { problem = String(describing: error) }
    }

    /// Gives a damaged snapshot a name that no reader of the backup looks for.
    private func setAside(_ snapshot: DataFile) throws(StorageError) {
        try SetAside.move(
            snapshot.path, into: snapshot.directory, as: "damaged-" + snapshot.name, in: fileSystem)
    }

    private func writeStatus(isOver: Bool = false) {
        let wall = WallClock.milliseconds()
        var status = BackupStatus(
            ensemble: ensemble.name, written: wall, zxid: last.description)
        // While the ensemble does not answer, the end is that of the earlier run.
        status.complete = watch.complete ?? former?.time
        status.problem = problem ?? (watch.isInStep ? nil : watch.reason)
        (status.isOver, status.isCopying) = (isOver, watch.isCopying)
        status.since = since
        status.command = stream?.complaint
        status.trial = trial.result
        status.write(in: files.path)
        stream?.advance(to: status.complete)
        report?(status, stream == nil ? status.complete : stream?.delivered)
    }
}
