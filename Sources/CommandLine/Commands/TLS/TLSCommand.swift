import ArgumentParser
import AviaryRecords
import Certificates
import Configuration
import EnsemblePlan
import Ensembles
import Formats
import Kubernetes
import Messages
import ServerProbes

/// The subcommand `aviary tls`.
struct TLSCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tls",
        abstract: "Show, issue, renew and revoke the certificates of 'tls: auto'.",
        subcommands: [
            Status.self, TLSClientCommand.self, TLSSecretCommand.self, Renew.self,
            TLSRevokeCommand.self, ReplaceCA.self,
        ],
        defaultSubcommand: Status.self)

    /// The options of all its subcommands.
    struct Options: ParsableArguments {
        @OptionGroup var ensemble: EnsembleOptions
        @OptionGroup var output: OutputOptions

        func find() throws -> ManagedEnsemble {
            if Pod.current != nil, ensemble.ownServer != nil {
                throw LauncherError(
                    .misused,
                    "pods renew their own certificates. For an application: \(run: .tlsSecret, "NAME")"
                )
            }
            let found = try ensemble.find()
            guard try CertificateKeeper(found.folder).isNeeded else {
                throw LauncherError(
                    .misused,
                    "\(found.folder.name) has no CA of its own. Write 'tls: auto' into its spec, then "
                        ++ "type: \(run: .apply, "SPEC")")
            }
            return found
        }
    }

    /// The time for a server to load its certificate.
    struct Wait: ParsableArguments {
        @Option(
            name: .long, parsing: .unconditional,
            help: "The maximum wait for one step: 2m, or seconds. Default: 60.",
            transform: TimeSpan.seconds)
        var timeout = 60.0
    }

    struct Status: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Show the certificates of the servers, the applications and the CA.")

        @OptionGroup var options: Options

        func run() throws { try Program.run { try show(options.find().folder, options.output) } }
    }

    struct Renew: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "renew",
            abstract: "Renew the servers' certificates that are due, without a restart.",
            discussion:
                "A certificate is due after two thirds of its life. Run this from cron as often as you like."
        )

        @OptionGroup var options: Options
        @OptionGroup var wait: Wait

        func run() throws {
            try Program.run {
                let folder = try options.find().folder
                try CertificateKeeper(folder) { Program.note($0) }.settle(seconds: wait.timeout)
                try show(folder, options.output)
            }
        }
    }

    struct ReplaceCA: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "replace-ca", abstract: "Replace the CA, without a restart.",
            discussion: """
                First the servers trust a new CA beside the old one. Then you give each application new \
                files with 'aviary tls client'. At last, --finish revokes the old CA. After an \
                interruption, the same command continues.
                """)

        @Flag(
            name: .long,
            help: "Revoke the old CA: applications with old files cannot connect any more.")
        var finish = false

        @Flag(
            name: .long,
            help:
                "With --finish: refuse if an application has no new files yet, or still uses its old ones."
        )
        var ifAllRenewed = false

        @OptionGroup var options: Options
        @OptionGroup var wait: Wait

        func run() async throws {
            try await Program.run {
                if let pod = Pod.current, options.ensemble.ownServer != nil {
                    return try await replace(in: pod)
                }
                let folder = try options.find().folder
                let keeper = CertificateKeeper(folder) { Program.note($0) }
                if finish, try folder.state.authority?.phase == .single {
                    Program.note(
                        "No replacement is open, so the CA stays. To begin one: \(run: .tlsReplaceCA)"
                    )
                }
                if finish, let record = try folder.state.authority, record.phase != .single,
                    let spec = try folder.state.spec
                {
                    try nameOldApplications(of: folder)
                    try nameOldClients(
                        ClientCensus(of: spec, in: folder.state), newest: record.newest.subject)
                }
                try keeper.replaceAuthority(finishing: finish)
                try keeper.settle(seconds: wait.timeout)
                try show(folder, options.output)
            }
        }

        private func replace(in pod: Pod) async throws {
            if finish, let server = options.ensemble.ownServer {
                ClientSecurity.ofEnvironment = server.securityOfMembers
                pod.followAddresses()
                try nameOldClients(
                    ClientCensus(of: server.spec(), in: nil, authentication: server.authentication),
                    newest: await pod.newestAuthority())
            }
            let isOpen = try await pod.replaceAuthority(finishing: finish, seconds: wait.timeout)
            let text: Message =
                isOpen
                ? "The servers trust both CAs. Give each application a new Secret: \(run: .tlsSecret, "NAME"). "
                    ++ "Then revoke the old CA: \(run: .tlsReplaceCA, "--finish")"
                : "The servers trust only the new CA"
            options.output.show(
                .fields(["ensemble": .string(pod.set), "replacing": .bool(isOpen)]),
                Program.text(text))
        }

        private func nameOldClients(_ census: ClientCensus, newest: String?) throws {
            let old = census.users { $0.issuer != newest }
            let text =
                "these clients still use the old CA, and need their new files to reconnect: \(old.joined(separator: ", "))"
            for line in (old.isEmpty ? [] : [text]) + census.gaps {
                if ifAllRenewed { throw LauncherError(line) }
                Program.note("warning: " + line)
            }
        }

        private func nameOldApplications(of folder: EnsembleFolder) throws {
            guard let newest = try folder.state.authority?.newest else { return }
            let old = try folder.state.issued.filter { !$0.isSigned(by: newest) }.map(
                \.name)
            guard let first = old.first else { return }
            let text: Message =
                "these applications have only files of the old CA, and cannot reconnect without it: "
                ++ "\(old.joined(separator: ", ")). For new files: \(run: .tlsClient, first)"
            if ifAllRenewed { throw LauncherError(text) }
            Program.note("warning: " ++ text)
        }
    }

    private static func show(_ folder: EnsembleFolder, _ output: OutputOptions) throws {
        let (record, holders) = try CertificateKeeper(folder).observe()
        let servers = holders.filter { $0.id != nil }
        let authorityEnd = CertificateFacts(pem: record.newest.own.certificate)?.end
        let table = TextTable(columns: [
            .init(title: "ID", rank: 0, isNumber: true, cells: servers.map { "\($0.id ?? 0)" }),
            .init(title: "STATE", rank: 0, cells: servers.map { word(for: $0.state) }),
            .init(
                title: "EXPIRES", rank: 0,
                cells: servers.map { $0.stored.map { time($0.end) } ?? "-" }),
            .init(
                title: "NAMES", rank: 0,
                cells: servers.map { $0.order.hosts.joined(separator: " ") }),
        ])
        let rows = servers.map { holder in
            JSONValue.fields([
                "id": JSONValue(holder.id), "state": .string(word(for: holder.state)),
                "expires": JSONValue(holder.stored.map { time($0.end) }),
                "names": .list(holder.order.hosts.map { .string($0) }),
            ])
        }
        let issued = try folder.state.issued
        let (applications, certificates) = try applications(of: folder, newest: record.newest)
        let fields = issued.map {
            JSONValue.fields([
                "name": .string($0.name), "expires": .string(time($0.end)),
                "oldCA": .bool(!$0.isSigned(by: record.newest)),
            ])
        }
        let last =
            "The CA expires at \(authorityEnd.map(time) ?? "-"). Its key is in \(folder.authorityPath)"
        output.show(
            .fields([
                "ensemble": .string(folder.name), "caExpires": JSONValue(authorityEnd.map(time)),
                "replacing": .bool(record.phase != .single), "servers": .list(rows),
                "applications": .list(fields), "certificates": certificates,
            ]), (table.lines(width: nil) + [""] + applications + [last]).joined(separator: "\n"))
        guard record.phase != .single else { return }
        Program.note(
            "The CA is being replaced. Give each application new files: \(run: .tlsClient, "NAME"). "
                ++ "Then revoke the old CA: \(run: .tlsReplaceCA, "--finish")")
    }

    /// Returns a line and a JSON object for each certificate of an application that is on record or in use.
    private static func applications(of folder: EnsembleFolder, newest: CertificateAuthority) throws
        -> ([String], JSONValue)
    {
        let census = try folder.state.spec.map { try ClientCensus(of: $0, in: folder.state) }
        let used = census?.certificates ?? []
        var all = try folder.state.allIssued.map {
            (
                name: $0.name, serial: $0.serial, end: $0.end, isOld: !$0.isSigned(by: newest),
                isRevoked: $0.isRevoked
            )
        }
        all += used.filter { !all.map(\.serial).contains($0.serial) }.map {
            (
                String($0.subject.dropFirst("CN=".count)), $0.serial, $0.end,
                $0.issuer != newest.subject, false
            )
        }
        let states = all.map { each in
            guard each.isRevoked else {
                return used.map(\.serial).contains(each.serial) ? "in use" : "issued"
            }
            return census?.admits(serial: each.serial ?? "") == true ? "still accepted" : "revoked"
        }
        if states.contains("still accepted") {
            Program.note("A revocation has not reached all servers. To complete it: \(run: .apply)")
        }
        let table = TextTable(columns: [
            .init(title: "APPLICATION", rank: 0, cells: all.map(\.name)),
            .init(
                title: "STATE", rank: 0,
                cells: zip(all, states).map { $1 + ($0.isOld ? ", old CA" : "") }),
            .init(title: "EXPIRES", rank: 0, cells: all.map { time($0.end) }),
            .init(title: "SERIAL", rank: 0, cells: all.map { $0.serial ?? "-" }),
        ])
        let rows = zip(all, states).map {
            JSONValue.fields([
                "name": .string($0.name), "serial": JSONValue($0.serial), "state": .string($1),
                "expires": .string(time($0.end)), "oldCA": .bool($0.isOld),
            ])
        }
        return (all.isEmpty ? [] : table.lines(width: nil) + [""], .list(rows))
    }

    private static func word(for state: CertificatePlanner.Holder) -> String {
        switch state {
        case .outdated: "due"
        case .notShown: "not loaded"
        case .unreachable: "unreachable"
        case .current: "current"
        }
    }

    /// Returns a time in seconds since 1970 as ISO 8601.
    static func time(_ seconds: Int64) -> String {
        let parts = CalendarDate.parts(milliseconds: seconds * 1000)
        return "\(parts.date)T\(parts.clock)Z"
    }

    /// Tells after a start how applications connect, and what renews the certificates.
    static func introduce(_ folder: EnsembleFolder, isUnsupervised: Bool) {
        Program.note("Give each application a certificate: \(run: .tlsClient, "NAME")")
        let holders = (try? CertificateKeeper(folder).observe(asking: false).holders) ?? []
        guard isUnsupervised, let end = holders.compactMap(\.stored?.end).min() else { return }
        Program.note(
            "The servers' certificates expire at \(time(end)). To renew them in time, let cron run: "
                ++ "\(run: .tlsRenew, "--ensemble", folder.name)")
    }
}
