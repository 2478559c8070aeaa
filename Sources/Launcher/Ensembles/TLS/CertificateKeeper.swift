import Certificates
import EnsemblePlan
package import Messages
package import ServerHosts
import ServerProbes
import Specs
import Storage
import SystemCalls

/// Issues and renews the certificates of `tls: auto`: it observes, and performs the planner's steps.
///
/// Several commands may do this at the same time. Each pass holds a lock, and reads all files anew.
package struct CertificateKeeper {
    let folder: EnsembleFolder
    private let tell: (Message) -> Void

    package init(_ folder: EnsembleFolder, tell: @escaping (Message) -> Void = { _ in }) {
        (self.folder, self.tell) = (folder, tell)
    }

    var now: Int64 { Int64(WallClock.seconds()) }

    /// Returns the record, and then the desired spec of a change.
    private func specs() throws -> [EnsembleSpec] { try folder.state.specs }

    private func save(_ record: AuthorityRecord) throws {
        try folder.store.update { $0.authority = record }
    }

    /// Returns false if most servers trust another CA; then the folder's would bring a retired one back.
    func isAuthorityOfServers() throws -> Bool {
        let state = try folder.state
        guard state.spec?.hasOwnCA == true, let own = state.authority?.current.authority.own else {
            return true
        }
        let trusted = state.serverFolders.compactMap { $0.text(of: $0.tlsPath + "/ca.pem") }
            .filter { CertificateFacts(pem: $0) != nil }
        return trusted.count { $0.contains(own.certificate) } * 2 >= trusted.count
    }

    package func requireAuthorityOfServers() throws {
        guard try !isAuthorityOfServers() else { return }
        let state = try folder.state
        let remedy =
            state.spec?.runtime == .ssh
            ? Remedy(.attach, [state.specFile ?? "SPEC", "--without-key"])
            : Remedy(.tlsReplaceCA, [])
        throw LauncherError(
            .wrong,
            "this folder is older than \(folder.name): the servers have another CA. Use the newer "
                ++ "folder. If that is lost: \(remedy)")
    }

    /// Whether the ensemble has `tls: auto`, or is on its way there.
    package var isNeeded: Bool { get throws { try specs().contains(where: \.hasOwnCA) } }

    /// The seconds between two passes of a command that keeps running.
    package var interval: Double {
        let lifetime = (try? specs())?.compactMap(\.tls?.lifetime).min() ?? TLSSpec.usualLifetime
        return min(10, max(0.5, Double(lifetime) / 60))
    }

    /// Observes all holders, and changes nothing; without `asking`, only their files count.
    package func observe(asking: Bool = true) throws -> (
        record: AuthorityRecord, holders: [CertificateHolder]
    ) {
        let record = try folder.state.requireAuthority()
        let specs = try specs()
        let servers = specs.first.map { ServerFolder.all(of: $0, in: folder.path) } ?? []
        servers.connect()
        var holders = (servers + [nil]).map {
            CertificateHolder($0, of: folder, specs, record, now: now)
        }
        // A stopped server may have no disk now. It gets its files when it starts.
        for (place, server) in servers.enumerated()
        where holders[place].state == .outdated && holders[place].stored == nil {
            if try folder.state.holds[server.server.id] == .stopped,
                ServerProcess(server).pid == nil
            {
                holders[place].state = .current
            }
        }
        guard asking else { return (record, holders) }
        let asked = servers.indices.filter { place in
            let mayRun =
                ServerProcess(servers[place]).pid != nil || servers[place].host.problem != nil
            return holders[place].state == .current && mayRun && servers[place].startedStage != .off
        }
        let shown = try Probe.certificates(
            at: asked.map { servers[$0].clientPlace },
            as: record.current.launcher.clientConfiguration(trusting: record.trusted))
        for (place, certificate) in zip(asked, shown) where certificate != holders[place].stored {
            holders[place].state = .notShown
        }
        return (record, holders)
    }

    /// Takes the steps that need no waiting; a command that keeps running calls this again and again.
    ///
    /// - Returns: Whether it has issued a certificate.
    @discardableResult
    package func tend() throws -> Bool {
        guard try isNeeded, case .issue = try pass(asking: false).decision else { return false }
        return true
    }

    /// Makes passes until every server shows its desired certificate.
    package func settle(seconds: Double) throws {
        var end = MonotonicClock.seconds() + seconds
        while true {
            let (decision, holders) = try pass(asking: true)
            switch decision {
            case .done: return
            case .beginNextPhase: end = MonotonicClock.seconds() + seconds
            case .issue(let places), .wait(let places):
                let late = places.map { holders[$0] }
                guard MonotonicClock.seconds() < end,
                    late.contains(where: { $0.state != .unreachable })
                else {
                    throw LauncherError(
                        .unreachable,
                        "the new certificate is not in use at \(late.map(\.name).joined(separator: ", ")). "
                            ++ "'\(run: .doctor)' shows why. Then continue: \(run: .tlsRenew)")
                }
                MonotonicClock.sleep(milliseconds: 200)
            }
        }
    }

    /// Renews what is due, and gives the servers time to load it.
    ///
    /// Only a missing CA is an error: a broken server must not prevent its own replacement.
    package func renew() throws {
        guard try isNeeded else { return }
        _ = try exclusively { try authority() }
        do {
            if try tend() { try settle(seconds: 10) }
        } catch { tell("not all certificates are renewed: \(LauncherError(describing: error))") }
    }

    private func pass(asking: Bool) throws -> (
        decision: CertificatePlanner.Decision, holders: [CertificateHolder]
    ) {
        try exclusively {
            let isFinishing = try authority().isFinishing
            var (record, holders) = try observe(asking: asking || isFinishing)
            let decision = CertificatePlanner.decide(holders.map(\.state), isFinishing: isFinishing)
            switch decision {
            case .done, .wait: break
            case .issue(let places): try issue(places.map { holders[$0] }, from: record)
            case .beginNextPhase:
                record.beginNextPhase()
                try save(record)
                tell(
                    record.phase == .single
                        ? "All servers show certificates of the new CA, so the old CA is revoked"
                        : "All servers trust the new CA, so it issues their certificates")
            }
            return (decision, holders)
        }
    }

    /// Issues certificates; a full disk on one host keeps no other server from its renewal.
    private func issue(_ holders: [CertificateHolder], from record: AuthorityRecord) throws {
        try requireRightClock(for: record)
        try requireAuthorityOfServers()
        let results = holders.map { holder in Result { try holder.issue(from: record, now: now) } }
        for result in results { try result.get() }
        let servers = holders.filter { $0.id != nil }.map(\.name)
        if !servers.isEmpty {
            tell("Issued a new certificate for \(servers.joined(separator: ", "))")
        }
    }

    /// Gives a server its certificate before it starts, and the backups theirs.
    package func prepare(_ server: ServerFolder?) throws {
        guard let spec = try server?.spec ?? specs().first, spec.hasOwnCA else { return }
        try exclusively {
            let (record, specs) = (try authority(), try [spec] + specs())
            for each in [server, nil] {
                let holder = CertificateHolder(each, of: folder, specs, record, now: now)
                guard holder.state != .current else { continue }
                try requireAuthorityOfServers()
                do { try requireRightClock(for: record) } catch {
                    guard holder.stored != nil else { throw error }
                    continue
                }
                try holder.issue(from: record, now: now)
            }
        }
    }

    /// Begins a replacement of the CA, or with `finishing` lets it go on; `settle` does the rest.
    ///
    /// A lost CA is replaced at once.
    package func replaceAuthority(finishing: Bool) throws {
        try exclusively {
            try SharedRecord(folder).requireEnoughHosts()
            try requireRightClock(for: nil)
            if finishing { try requireAuthorityOfServers() }
            let isKnown = try folder.state.spec?.runtime == .ssh || isAuthorityOfServers()
            guard isKnown, var record = try folder.state.authority else {
                let (new, specs) = (
                    try AuthorityRecord(ensemble: folder.name, now: now), try specs()
                )
                // The servers get it first: a folder whose CA they do not know counts as an old one.
                for server in specs.prefix(1).flatMap({ ServerFolder.all(of: $0, in: folder.path) })
                {
                    try? CertificateHolder(server, of: folder, specs, new, now: now).issue(
                        from: new, now: now)
                }
                return try save(new)
            }
            if !finishing { try record.beginReplacement(ensemble: folder.name, now: now) }
            if finishing, record.phase == .trusting { record.beginNextPhase() }
            try save(record)
        }
    }

    /// Returns the CAs, and makes the first one.
    private func authority() throws -> AuthorityRecord {
        if let record = try folder.state.authority { return record }
        guard let spec = try folder.state.spec else { throw folder.removal }
        // Another CA would shut out every application, so only the operator may ask for it.
        let hasHadOne =
            spec.hasOwnCA
            && ServerFolder.all(of: spec, in: folder.path).contains {
                (try? $0.fileSystem.exists($0.tlsPath + "/server.pem")) ?? false
            }
        if hasHadOne { return try folder.state.requireAuthority() }
        try requireRightClock(for: nil)
        let record = try AuthorityRecord(ensemble: folder.name, now: now)
        try save(record)
        return record
    }

    func exclusively<Value>(_ body: () throws -> Value) throws -> Value {
        try ChangeLock.holding(folder, for: "tls", file: "tls.lock", body)
    }
}
