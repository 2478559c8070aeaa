package import Messages
import ServerHosts
package import Specs
import Storage
import Synchronization
import SystemCalls

/// The sealed copies of the state, on the hosts and in the backup; this performs what `RecordPlanner` decides.
package struct SharedRecord {
    package static let fileName = SealedRecord.fileName
    private let folder: EnsembleFolder

    package init(_ folder: EnsembleFolder) { self.folder = folder }

    /// Heals the folder, takes the newest record from the hosts, and gives them the folder's waiting edits.
    ///
    /// - Returns: A note if the folder was older than the ensemble.
    /// - Throws: An error if this folder cannot follow the record.
    @discardableResult
    package func synchronize() throws -> String? {
        try folder.store.heal()
        var note: String?
        switch try observe()?.planner.decide() {
        case nil, .done: folder.store.unshared.withLock { $0 = [] }
        case .wait: folder.store.unshared.withLock { $0 = [Self.tooFewHosts] }
        case .refuse: throw otherKey(try folder.state)
        case .pull, .copy, .publish: note = try exclusively(perform)
        }
        try Adoption(folder).findIdentity()
        return note
    }

    /// Lets `commit` edit the newest record, and gives the result to the hosts.
    func publishing(_ commit: () throws -> Void) throws {
        try exclusively {
            try perform()
            try commit()
            warningOfFailure { try perform() }
        }
    }

    package func synchronizeOrWarn() { warningOfFailure { try synchronize() } }

    /// Turns a failure into the store's warning: the folder has the edits, and the next command shares them.
    private func warningOfFailure(of work: () throws -> Void) {
        do { try work() } catch {
            folder.store.unshared.withLock { $0 = [LauncherError(describing: error).description] }
        }
    }

    private static let tooFewHosts = "most hosts do not answer, or cannot save it"

    private func exclusively<Value>(_ body: () throws -> Value) throws -> Value {
        let local = try ChangeLock.local("record.lock", of: folder, for: "status")
        defer { local.release() }
        let hosts = try HostLock.waiting("record.lock", of: folder, for: "status")
        defer { hosts.release() }
        return try body()
    }

    /// Returns nil for an ensemble without a record.
    private func observe() throws -> (planner: RecordPlanner, hosts: [RecordHost])? {
        let reading = try folder.store.reading()
        let state = reading.state
        let key = state.recoveryKey
        let hosts = RecordHost.all(of: state.spec, in: folder)
        let seen = try hosts.map { host in
            let text = try host.read()
            let record = SealedRecord.open(text, with: key)
            return RecordPlanner.Host(
                votes: host.votes, isWritable: record != nil || host.hasEnsemble, record: record,
                hasOtherKey: text != nil && record == nil)
        }
        if !hosts.isEmpty, seen.allSatisfy({ $0.record == nil && !$0.hasOtherKey }) {
            if key == nil { try CertificateKeeper(folder).requireAuthorityOfServers() }
            guard key != nil, try hasServersOnHosts(state) else { return nil }
        }
        guard state.spec != nil, key != nil || !hosts.isEmpty else { return nil }
        let base = SealedRecord.open(state.record, with: key)
        return (RecordPlanner(files: reading.texts.shared, base: base, hosts: seen), hosts)
    }

    /// Takes steps until the planner has none; returns a note if another machine's record was newer.
    @discardableResult
    private func perform() throws -> String? {
        var note: String?
        var failures: [String: String] = [:]
        defer { folder.store.unshared.withLock { $0 = failures.values.sorted() } }
        // A newer record can name other hosts, which have a still newer one.
        pulls: for _ in 0..<20 {
            guard case (var planner, let hosts)? = try observe() else { break }
            func write(_ record: RecordPlanner.Generation, to index: Int) {
                // A full disk must not prevent the replacement of its server.
                let isFirst =
                    planner.hosts[index].record == nil && !planner.hosts[index].hasOtherKey
                failures[hosts[index].name] = hosts[index].write(record.text, isFirst: isFirst)
                if failures[hosts[index].name] == nil {
                    planner.hosts[index] = .init(
                        votes: hosts[index].votes, isWritable: true, record: record)
                } else {
                    planner.hosts[index].isWritable = false
                }
            }
            while true {
                switch planner.decide() {
                case .done: break pulls
                case .refuse: throw otherKey(try folder.state)
                case .wait:
                    failures[""] = Self.tooFewHosts
                    break pulls
                case .copy(let record, let index): write(record, to: index)
                case .publish(let number, let files, let index?):
                    write(try seal(files, number), to: index)
                case .publish(let number, let files, nil):
                    planner.hosts = [
                        .init(votes: 0, isWritable: false, record: try seal(files, number))
                    ]
                case .pull(let record, let files):
                    do {
                        try folder.store.commit {
                            $0.texts.taking(files, of: record.text, login: $0.texts.login)
                        }
                    } catch  where files == planner.files {
                        // A full disk here must not keep a command from stopping servers.
                        failures[""] = LauncherError(describing: error).description
                        break pulls
                    }
                    if files != planner.files, let writer = SealedRecord(record.text)?.writer {
                        note =
                            "This folder was behind, and now has the record of \(folder.name) by \(writer)."
                    }
                    continue pulls
                }
            }
        }
        return note
    }

    private func seal(_ files: StateTexts, _ number: Int64) throws -> RecordPlanner.Generation {
        let reading = try folder.store.reading()
        guard let key = reading.state.recoveryKey else { throw otherKey(reading.state) }
        let record = try SealedRecord(
            .init(files: files, login: reading.texts.login), of: folder.name, generation: number,
            time: WallClock.milliseconds(), writer: HostLock.ownName, key: key)
        return .init(
            number: number, time: record.time, text: try JSONFile.text(record), files: files)
    }

    /// Gives an ensemble its record, if it has a place for one outside this folder.
    ///
    /// - Returns: What the operator must know about a new key.
    package func begin() throws -> Message? {
        let state = try folder.state
        guard state.recoveryKey == nil, state.identity != nil, let spec = state.spec,
            spec.runtime == .ssh || spec.backup != nil,
            RecordHost.all(of: spec, in: folder).areEnough
        else { return nil }
        try publishing {
            try folder.store.update { $0.recoveryKey = $0.recoveryKey ?? RecoveryKey() }
        }
        return Message(
            "Save \(folder.recoveryKeyPath) in a safe place, once. With it, any machine can take the "
                + "place of this one.")
    }

    /// Seals the record with a new recovery key; the folder keeps the former key until no host needs it.
    package func rotateKey() throws {
        guard try folder.state.recoveryKey != nil else {
            throw LauncherError(
                .misused,
                "\(folder.name) has no recovery key: only an ensemble with 'runtime: ssh' or a backup has one"
            )
        }
        func requireAllHosts() throws {
            guard let problem = try RecordHost.all(in: folder).compactMap(\.remote.problem).first
            else { return }
            throw LauncherError(.unreachable, "every host must get the new record, but \(problem)")
        }
        try requireAllHosts()
        try folder.store.update {
            if $0.recoveryKey?.former.isEmpty == true {
                $0.recoveryKey = RecoveryKey(replacing: $0.recoveryKey)
            }
        }
        try synchronize()
        try requireAllHosts()
        guard let planner = try observe()?.planner,
            ([planner.base] + planner.hosts.map(\.record)).allSatisfy({ $0?.hasFormerKey != true })
        else {
            throw LauncherError(
                "a host has not saved the new record. Correct that, then type the same again")
        }
        for backup in try folder.state.backups where FileStatus("\(backup)/\(Self.fileName)") != nil
        {
            let own = SealedRecord.open(
                try SealedRecord.text(in: "\(backup)/\(Self.fileName)"),
                with: try folder.state.recoveryKey)
            if own != nil { try copy(into: backup) }
        }
        try folder.store.update { $0.recoveryKey = $0.recoveryKey?.withoutFormer }
    }

    private func otherKey(_ state: EnsembleState) -> LauncherError {
        LauncherError(
            .wrong,
            "another machine has set up \(folder.name) on the hosts, and this folder does not have its recovery key. "
                ++ "Type: \(run: .attach, state.specFile ?? "SPEC", "--key", "FILE")")
    }

    /// Throws if the hosts belong to a later ensemble of this name.
    private func hasServersOnHosts(_ state: EnsembleState) throws -> Bool {
        let found = state.serverFolders.compactMap(\.configuredIdentity)
        if found.contains(where: (state.identities + [state.recovery?.identity]).contains) {
            return true
        }
        guard found.isEmpty || state.identity == nil else { throw otherKey(state) }
        return false
    }

    /// Lets a spec correct a login by which the hosts can no longer be reached, and so not be locked.
    ///
    /// - Throws: An error if the login on record works, and that of the spec does not.
    package func correctLogin(from spec: EnsembleSpec) throws {
        guard spec.ssh != nil, let known = try folder.state.spec,
            known.reached(like: spec).ssh != known.ssh
        else { return }
        let hosts = RecordHost.all(of: known.reached(like: spec), in: folder)
        guard RecordHost.all(of: known, in: folder).areEnough != hosts.areEnough else { return }
        guard hosts.areEnough else {
            throw LauncherError(
                .unreachable,
                (["the new values of ssh do not reach the hosts, so nothing was changed:"]
                    + hosts.compactMap(\.remote.problem)).joined(separator: "\n  "))
        }
        let lock = try ChangeLock.local(ChangeLock.fileName, of: folder, for: "apply")
        defer { lock.release() }
        let login = EnsembleRecord.login(in: EnsembleRecord.text(of: spec))
        try folder.store.commit { $0.texts.with(login: login) }
    }

    /// Throws if too few hosts answer to exclude another launcher, or a newer record.
    package func requireEnoughHosts() throws {
        let hosts = try RecordHost.all(in: folder)
        guard !hosts.areEnough else { return }
        throw LauncherError(
            .unreachable,
            (["most hosts of \(folder.name) do not answer, so aviary cannot lock its record:"]
                + hosts.compactMap(\.remote.problem)).joined(separator: "\n  "))
    }

    /// Whether the hosts have had the record, and now none of them has a file of the ensemble.
    package func isGoneFromHosts() throws -> Bool {
        let hosts = try RecordHost.all(in: folder)
        return try folder.state.recoveryKey != nil && !hosts.isEmpty
            && hosts.allSatisfy { !$0.hasEnsemble && $0.answers }
    }

    /// Gives the folder of a backup the present record.
    package func copy(into backup: String) throws {
        let file = "\(backup)/\(Self.fileName)"
        let state = try folder.state
        guard let own = state.record, try LauncherFile.text(file) != own else { return }
        if let old = SealedRecord(try SealedRecord.text(in: file)), let new = SealedRecord(own),
            old.open(with: state.recoveryKey) == nil || SealedRecord.isOlder(new, old)
        {
            // It can have the only copy of a CA.
            try SetAside.move(
                file, into: backup, as: "\(old.time)-\(Self.fileName)", in: POSIXFileSystem())
        }
        try LauncherFile.write(own, to: file)
    }
}
