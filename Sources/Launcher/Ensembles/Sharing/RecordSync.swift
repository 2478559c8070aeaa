import Certificates
package import Messages
import ServerHosts
package import Specs
import Storage
import Synchronization
import SystemCalls

/// One comparison of the folder with the hosts' records, and what follows from it.
private struct RecordSync {
    private let folder: EnsembleFolder
    private let key: RecoveryKey
    private let hosts: [RecordHost]
    private let records: [SealedRecord?]
    /// The generation that the folder has seen last.
    private let cached: SealedRecord?
    private let newest: SealedRecord?
    private let files: RecordFiles
    /// The files that the folder must have.
    private let merged: RecordFiles
    private let hasEdits: Bool

    /// Returns nil for an ensemble without a record.
    init?(_ folder: EnsembleFolder) throws {
        guard !folder.isGone else { return nil }
        let (key, hosts) = (folder.recoveryKey, folder.recordHosts)
        let records = try hosts.map { try $0.read() }
        let own = records.compactMap(\.self).filter { $0.open(with: key) != nil }
        // A new host can have the record of an earlier ensemble with this name.
        if own.count * 2 < records.count(where: { $0 != nil }) { throw folder.otherKey }
        guard let key else {
            if !hosts.isEmpty { try folder.requireAuthorityOfHosts() }
            return nil
        }
        if own.isEmpty, !hosts.isEmpty, try !folder.hasServersOnHosts() { return nil }
        let stored = try SealedRecord.read(LauncherFile.text(folder.sealedPath), from: folder.path)
        let base = stored?.open(with: key)?.files
        (self.folder, self.key, self.hosts, self.records) = (folder, key, hosts, records)
        cached = base == nil ? nil : stored
        newest = (own + [cached].compactMap(\.self)).max(by: SealedRecord.isOlder)
        let (files, shared) = (try folder.readFiles(), newest?.open(with: key)?.files)
        self.files = files
        let merged = shared.map { files.updated(from: base, to: $0) } ?? files
        (self.merged, hasEdits) = (merged, merged != shared)
    }

    private var isBehind: Bool { newest != cached || merged != files }

    private func lacking(_ record: SealedRecord?) -> [RecordHost] {
        zip(hosts, records).filter { $1 != record && $0.hasEnsemble }.map(\.0)
    }

    var isStuck: Bool { hasEdits && !hosts.areEnough }

    var hasWork: Bool { isBehind || hosts.areEnough && (hasEdits || !lacking(newest).isEmpty) }

    /// Updates the folder; returns the record that it has taken, or nil if it was up to date.
    func pull() throws -> SealedRecord? {
        guard isBehind, let newest else { return nil }
        try folder.write(merged, over: files, login: folder.login)
        try LauncherFile.write(JSONFile.text(newest), to: folder.sealedPath)
        return newest
    }

    /// Gives the hosts the folder's edits, and late hosts the newest record.
    ///
    /// - Returns: Why hosts that answer have not got it.
    func push() throws -> [String] {
        // An old folder that sees only an old host must not get ahead of the others.
        guard hosts.areEnough, let record = hasEdits ? try next() : newest else { return [] }
        if hasEdits { try LauncherFile.write(JSONFile.text(record), to: folder.sealedPath) }
        return lacking(record).compactMap { host in
            // A full disk must not prevent the replacement of its server.
            do { try host.write(record) } catch {
                let reason = (error as? StorageError)?.message ?? "\(error)"
                return "\(host.name):\(host.path(EnsembleFolder.sealedName)) \(reason)"
            }
            return nil
        }
    }

    private func next() throws -> SealedRecord {
        // Damaged files must not replace good ones.
        _ = try (folder.load(), folder.loadWanted(), folder.loadAuthority())
        // A recovery must also come after the generations that only the lost hosts have.
        let isRecovery = newest.map { $0.plain["identity"] != files["identity"] } ?? false
        return try SealedRecord(
            .init(files: files, login: folder.login), of: folder.name,
            generation: (newest?.generation ?? 0) + (isRecovery ? 1_000_000 : 1),
            time: WallClock.milliseconds(), writer: HostLock.ownName, key: key)
    }
}

extension EnsembleFolder {
    /// Takes the newest record from the hosts, and gives them what has changed in this folder.
    ///
    /// - Parameter complain: Gets each reason why a copy of the record stays behind.
    /// - Returns: A note if the folder was older than the ensemble.
    /// - Throws: An error if this folder cannot follow the record.
    @discardableResult
    package func synchronize(complain: (String) -> Void = { _ in }) throws -> String? {
        var note: String?
        // A newer record can name other hosts, which have a still newer one.
        for _ in 0..<20 {
            guard let seen = try RecordSync(self) else { break }
            guard seen.hasWork else {
                if seen.isStuck { complain("most hosts do not answer") }
                break
            }
            let lock = try ChangeLock(ofRecordIn: self)
            defer { lock.isHeldUntilHere() }
            guard let sync = try RecordSync(self) else { break }
            guard let taken = try sync.pull() else {
                // A full disk or a damaged file here must not keep a command from stopping servers.
                do { try sync.push().forEach(complain) } catch {
                    complain(LauncherError(describing: error).description)
                }
                break
            }
            note = "This folder was behind, and now has the record of \(name) by \(taken.writer)."
        }
        return note
    }

    /// Gives the hosts an edit at once, if they can take it; otherwise the next command does.
    package func share() { if recoveryKey != nil { _ = try? synchronize() } }

    /// Shares the record, and returns the warning if a copy stays behind.
    package func shareOrExplain() -> String? {
        guard recoveryKey != nil else { return nil }
        var reasons: [String] = []
        do { try synchronize { reasons.append($0) } } catch {
            reasons.append(LauncherError(describing: error).description)
        }
        guard !reasons.isEmpty else { return nil }
        return "the newest record of \(name) is not saved everywhere, so keep \(path): "
            + reasons.joined(separator: "; ")
    }

    /// Prevents repeated warnings: one process can release many locks.
    private static let lastWarning = Mutex<String?>(nil)

    func shareOrWarn() {
        let warning = shareOrExplain()
        let last = Self.lastWarning.withLock { exchange(&$0, with: warning) }
        if let warning, warning != last {
            try? Descriptor.write(Array("warning: \(warning)\n".utf8), to: Descriptor.standardError)
        }
    }

    /// Gives an ensemble its record, if it has a place for one outside this folder.
    ///
    /// - Returns: What the operator must know about a new key.
    package func beginRecord() throws -> Message? {
        guard recoveryKey == nil, identity != nil, let spec = try load(),
            spec.runtime == .ssh || spec.backup != nil, recordHosts.areEnough
        else { return nil }
        do {
            let lock = try ChangeLock(ofRecordIn: self)
            guard recoveryKey == nil, try RecordSync(self) == nil else { return nil }
            try LauncherFile.write(RecoveryKey().text, to: recoveryKeyPath)
            _ = try? RecordSync(self)?.push()
            lock.isHeldUntilHere()
        }
        shareOrWarn()
        return Message(
            "Save \(recoveryKeyPath) in a safe place, once. With it, any machine can take the place "
                + "of this one.")
    }

    fileprivate var otherKey: LauncherError {
        LauncherError(
            .wrong,
            "another machine has set up \(name) on the hosts, and this folder does not have its recovery key. "
                ++ "Type: \(run: .attach, specFile ?? "SPEC", "--key", "FILE")")
    }

    /// Throws if the hosts belong to a later ensemble of this name.
    fileprivate func hasServersOnHosts() throws -> Bool {
        let servers = try load().map { ServerFolder.all(of: $0, in: path) } ?? []
        let found = servers.compactMap(\.configuredIdentity)
        let own = formerIdentities + [identity, nextIdentity].compactMap(\.self)
        if found.contains(where: own.contains) { return true }
        guard found.isEmpty else { throw otherKey }
        return false
    }

    /// Lets a spec correct a login by which the hosts can no longer be reached, and so not be locked.
    package func correctLogin(from spec: EnsembleSpec) throws {
        guard spec.ssh != nil, !recordHosts.areEnough, let old = try text(of: "launcher"),
            RecordHost.all(of: try load()?.reached(like: spec), in: self).areEnough
        else { return }
        let lock = try FolderLock(self, for: "apply", file: "change.lock")
        guard try text(of: "launcher") == old else { return }
        let login = EnsembleRecord.login(in: EnsembleRecord.text(of: spec))
        try LauncherFile.write(EnsembleRecord.text(old, login: login), to: path + "/launcher")
        lock.isHeldUntilHere()
    }

    /// Refuses a folder that has missed a new CA, and would bring the retired one back.
    func requireAuthorityOfHosts() throws {
        guard let spec = try load(), spec.runtime == .ssh, spec.hasOwnCA,
            let own = try? loadAuthority()
        else { return }
        let trusted = ServerFolder.all(of: spec, in: path).compactMap {
            try? LauncherFile.text($0.tlsPath + "/ca.pem", in: $0.fileSystem)
        }
        let known = trusted.count { $0.contains(own.current.authority.own.certificate) }
        guard known * 2 < trusted.count else { return }
        throw LauncherError(
            .wrong,
            "this folder is older than \(name): the servers have another CA. Use the newer folder. "
                ++ "If that is lost: \(run: .attach, specFile ?? "SPEC", "--without-key")")
    }
}
