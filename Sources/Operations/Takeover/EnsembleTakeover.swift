// A takeover from the launcher's side: finds the servers, checks their settings, and prepares the roll
// that replaces them.

package import EnsemblePlan
package import Ensembles
package import Messages
package import Runtimes
import ServerDriver
package import ServerProbes
import SpecImport
package import Specs
import Storage
import SystemCalls

/// Replaces the servers of a running ensemble by those of the other product, one after the other.
package final class EnsembleTakeover {
    /// Who replaces a server.
    package enum Method {
        /// A service on its host, whatever has started the server.
        case services(Services)
        /// A shell command, or without one the operator.
        case command(String?)
    }

    /// The options of the services on the hosts.
    package struct Services {
        let program: String
        let image: String
        let sshOptions: [String]
        let acceptsJobs: Bool

        /// `program` is the path of this program, and `image` the container image of Aviary.
        ///
        /// With `acceptsJobs`, the hosts leave jobs alone that they cannot judge.
        package init(program: String, image: String, sshOptions: [String], acceptsJobs: Bool) {
            self.program = program
            self.image = image
            self.sshOptions = sshOptions
            self.acceptsJobs = acceptsJobs
        }
    }

    private let product: ServerProduct
    private let replacer: any ServerRestarter
    private let hosts: TakeoverHosts?
    private let timeout: Double
    private let home: EnsembleHome
    private let resume: Remedy
    private let note: (Message) -> Void

    /// `product` is the one that all servers have at the end, and `resume` continues the takeover.
    package init(
        to product: ServerProduct, by method: Method, timeout: Double, home: EnsembleHome,
        resume: Remedy, note: @escaping (Message) -> Void
    ) {
        switch method {
        case .services(let options):
            let hosts = TakeoverHosts(for: product, options)
            (self.hosts, replacer) = (hosts, hosts)
        case .command(let command):
            (hosts, replacer) = (nil, ManualReplacer(product: product, command: command))
        }
        self.product = product
        self.timeout = timeout
        self.home = home
        self.resume = resume
        self.note = note
    }

    /// Returns the roll that replaces the servers of a spec.
    package func roll(of spec: EnsembleSpec) throws -> ExternalRoll {
        guard spec.runtime == .external else {
            let advice: Message =
                product == .aviary
                ? "There is nothing to replace"
                : """
                If it has adopted them, first type '\(run: .adopt, "--back", "--ensemble", spec.name)'. \
                    Otherwise, to go back to Apache ZooKeeper, type '\(run: .down, spec.name)', and start its \
                servers with their old zoo.cfg files
                """
            throw LauncherError(
                .misused, "aviary itself starts the servers of \(spec.name). \(advice)" as Message)
        }
        try review(spec, doors: [:])
        return try roll(spec, doors: [:])
    }

    /// Returns the roll that replaces the servers at these addresses, or of these zoo.cfg files.
    package func roll(
        of sources: [String], named name: String?, credential: String?
    ) async throws -> ExternalRoll {
        let existing = ExistingServers(sources: sources, credential: credential)
        if let place = try existing.standalone() { throw alone(at: place) }
        let found = try await imported(existing, as: name ?? EnsembleTakeover.name(from: sources))
        guard found.spec.runtime == .external else {
            let port = found.spec.servers.first?.ports.client ?? 2181
            throw alone(at: ProbeAddress(host: "localhost", port: port))
        }
        // The notes are about Aviary and its specs.
        if product == .aviary {
            for text in found.notes { note("aviary: \(text)") }
            try check(sources, of: found.spec, areAddresses: existing.isLive)
            if !existing.isLive, hosts == nil {
                note(Message("aviary: " + SettingsReview.noteOnAdministrators))
            }
        }
        let doors = EnsembleTakeover.doors(found)
        if existing.isLive { try review(found.spec, doors: doors) }
        return try roll(found.spec, doors: doors)
    }

    /// Returns the steps of a roll, which `make` plans, and why servers cannot be replaced.
    ///
    /// All hosts are asked first, so that no server stops before all can be replaced. Unless
    /// `isOnlyPlanned`, an obstacle is thrown, and the notes of the hosts are told at once.
    package func plan(
        _ roll: ExternalRoll, isOnlyPlanned: Bool, _ make: () async throws -> ChangePlan?
    ) async throws -> (plan: ChangePlan, notes: [String], obstacle: LauncherError?) {
        let silence = LauncherError(
            .unreachable,
            "\(roll.spec.name) has no leader, or its servers do not answer to srvr: add it to their "
                + "4lw.commands.whitelist")
        guard let plan = try await make() else { throw silence }
        if product == .apache, !plan.entries.isEmpty {
            note(
                """
                aviary: if ClickHouse uses this ensemble, it loses the extensions of its Keeper. \
                Refreshable views in Replicated databases and transactions stop, and a ClickHouse with \
                use_xid_64 or pass_opentelemetry_tracing_context cannot connect. All data stays
                """)
        }
        let before = roll.left
        guard let (lines, obstacle) = try hosts?.survey(roll) else { return (plan, [], nil) }
        for line in lines where !isOnlyPlanned { note(Message(line)) }
        if let obstacle, !isOnlyPlanned { throw obstacle }
        guard let latest = roll.left == before ? plan : try await make() else { throw silence }
        return (latest, lines, obstacle)
    }

    private func roll(_ spec: EnsembleSpec, doors: [Int: ProbeAddress]) throws -> ExternalRoll {
        let roll = try ExternalRoll(spec, to: product, by: replacer, seconds: timeout, home: home) {
            [resume] _ in resume
        }
        roll.doors = doors
        return roll
    }

    /// Reads the members from the running servers, or from their files.
    ///
    /// If an earlier takeover was killed, a server may just be starting.
    private func imported(
        _ existing: ExistingServers, as name: String
    ) async throws -> EnsembleImport {
        let end = MonotonicClock.seconds() + timeout
        var isSaid = false
        while true {
            do { return try await existing.imported(as: name) } catch let error as LauncherError {
                guard existing.isLive, [.unreachable, .unanswered].contains(error.code),
                    MonotonicClock.seconds() < end
                else { throw error }
                if !isSaid { note("\(error)\nWaiting until it answers") }
                isSaid = true
                await OwnThread("takeover").sleep(milliseconds: 200)
            }
        }
    }

    /// Returns the named addresses of all servers, if the members' own ones lead nowhere from here.
    ///
    /// Servers in containers have names that only containers know, and published ports.
    private static func doors(_ found: EnsembleImport) -> [Int: ProbeAddress] {
        guard found.named.count == found.spec.servers.count else { return [:] }
        let own = found.spec.servers.map { ProbeAddress(host: $0.host, port: $0.ports.client) }
        guard ProbeAddress.summaries(own).allSatisfy({ $0.version == nil }) else { return [:] }
        return found.named.mapValues { ProbeAddress(host: $0.host, port: $0.port) }
    }

    /// The name of an ensemble that has none: the first source, without characters that names do not
    /// have.
    private static func name(from sources: [String]) -> String {
        let first = sources.first?.split(separator: ",").first ?? "zookeeper"
        let letters = first.map { SpecParser.isName("a\($0)") ? $0 : "-" }
        return String(letters.drop { $0 == "-" || $0 == "." })
    }

    /// The error for a server without others, with what to type instead.
    private func alone(at place: ProbeAddress) -> LauncherError {
        LauncherError(
            .misused,
            "the server at \(place.text) stands alone, so its clients must wait while it is "
                + "replaced.\n\(ServerReplacement(of: place, by: product).text)")
    }

    /// Checks what can be known about the settings without a login on the hosts.
    private func review(_ spec: EnsembleSpec, doors: [Int: ProbeAddress]) throws {
        guard product == .aviary, hosts == nil else { return }
        let review = SettingsReview(spec, doors: doors)
        for line in review.notes { note(Message(line)) }
        try refuse(review.refusals, "with these settings")
    }

    /// Refuses files from which a server of Aviary would not start, before any server stops.
    ///
    /// A file that was copied from another host cannot be checked with what belongs to it.
    private func check(_ sources: [String], of spec: EnsembleSpec, areAddresses: Bool) throws {
        if spec.servers.allSatisfy({
            $0.dataDir.flatMap { try? POSIXFileSystem().exists($0) } ?? false
        }) {
            let refusals = sources.compactMap { ServerProgram.refusal(of: Files.absolute($0)) }
            try refuse(refusals, "from these files")
        } else if hosts == nil, !areAddresses {
            note(
                """
                aviary: these files are copies, so the logins and the options of Java on their hosts \
                were not checked. Kerberos needs MIT's library there. Add --services to check them
                """)
        }
    }

    private func refuse(_ refusals: [String], _ source: String) throws(LauncherError) {
        guard !refusals.isEmpty else { return }
        let reasons = refusals.joined(separator: "\n")
        throw LauncherError(
            .wrong, "\(reasons)\nAviary would not start \(source). Nothing was changed")
    }
}
