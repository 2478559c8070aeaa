import Configuration
import Formats
import ServerDriver
import ServerHosts
import ServerProbes
import Specs

/// What can be found out, without a login on their hosts, about the settings of servers that Aviary's
/// are to replace.
///
/// The zoo.cfg of a server of this machine can be read. Others show their settings at the AdminServer.
struct SettingsReview {
    /// Why Aviary would not start from the settings, one server a line.
    private(set) var refusals: [String] = []
    private var collected = ServerNotes()
    /// The servers that only their AdminServers tell about.
    private var shown: [Int] = []
    /// The servers that nothing tells about, with the address of the AdminServer that was asked.
    private var silent: [(id: Int, place: ProbeAddress)] = []

    /// The port of an AdminServer that no setting names.
    private static let usualPort = 8080

    /// The note for servers whose options are unknown.
    static let noteOnAdministrators =
        "only the super user will be able to take and restore snapshots at the admin port. "
        + AdminConfiguration.administratorAdvice

    /// Asks about all servers of a spec that are not Aviary's yet.
    ///
    /// `doors` are other addresses of the servers, by id.
    init(_ spec: EnsembleSpec, doors: [Int: ProbeAddress]) {
        let servers = spec.servers.map { server in
            (server, doors[server.id] ?? ProbeAddress(host: server.host, port: server.ports.client))
        }
        let summaries = ProbeAddress.summaries(servers.map(\.1))
        var others: [(id: Int, client: Int, place: ProbeAddress)] = []
        for ((server, place), summary) in zip(servers, summaries) where summary.product != .aviary {
            let local = LocalServer.find(atClientPort: place.port, of: place.host)
            guard let local, let flags = local.javaFlags else {
                let port = server.ports.admin ?? SettingsReview.usualPort
                others.append((server.id, place.port, ProbeAddress(host: place.host, port: port)))
                continue
            }
            let found = local.inItsFolder {
                ServerProgram.verdict(on: local.configuration, javaFlags: flags)
            }
            add(found.refusal, found.notes, about: server.id)
        }
        ask(others)
    }

    /// Asks AdminServers.
    private mutating func ask(_ others: [(id: Int, client: Int, place: ProbeAddress)]) {
        let places = others.map(\.place)
        let figures = Probe.command("configuration", places)
        let properties = Probe.command("system_properties", places)
        for (index, other) in others.enumerated() {
            // Another server of that host can have the port.
            guard let known = figures[index], known["client_port"]?.integer == other.client,
                let own = properties[index]
            else {
                silent.append((other.id, other.place))
                continue
            }
            shown.append(other.id)
            let found = SettingsReview.verdict(on: own)
            add(found.refusal, found.notes, about: other.id)
        }
    }

    private mutating func add(_ refusal: String?, _ notes: [String], about id: Int) {
        if let refusal { refusals.append("server \(id): \(refusal)") }
        collected.add(notes, about: id)
    }

    /// Judges the properties of a JVM.
    ///
    /// Apache ZooKeeper puts most keys of zoo.cfg there.
    static func verdict(on properties: JSONValue) -> (refusal: String?, notes: [String]) {
        let lines = properties.fields.compactMap { field -> String? in
            guard let value = field.value.string, !value.contains("\n"),
                !JavaOptions.isOfLog("-D\(field.name)"),
                let key = JavaOptions.key(ofProperty: field.name)
            else { return nil }
            return "\(key)=\(PropertiesFile.escaped(value, keepsUnicode: true))"
        }
        var environment = ServerEnvironment()
        environment.isStart = true
        // Every file has a data directory.
        let text = (["dataDir=/"] + lines).joined(separator: "\n")
        let (settings, problems) = ServerConfiguration.parse(
            text, file: "", environment: environment)
        let errors = problems.filter { $0.severity == .error }.map(\.message)
        var notes = problems.filter { $0.severity == .warning }.map(\.message)
        if let file = properties["java.security.auth.login.config"]?.string {
            notes.append(
                "its logins in \(file) were not checked. Kerberos needs MIT's library on its host"
            )
        }
        notes += settings.administrationNotes
        return (errors.isEmpty ? nil : errors.joined(separator: "\n"), notes)
    }

    /// What the operator should know before the takeover begins.
    var notes: [String] {
        let all = "Add --services to check all settings"
        var notes = collected.lines
        if !shown.isEmpty {
            let text = "only the settings that the AdminServer shows were checked, and no files"
            notes.append(ServerNotes.line("\(text). \(all)", about: shown))
        }
        if !silent.isEmpty {
            let places = silent.map(\.place.text).joined(separator: ", ")
            let text = "the settings were not checked, because no AdminServer showed them"
            notes.append(ServerNotes.line("\(text) at \(places). \(all)", about: silent.map(\.id)))
            notes.append(
                ServerNotes.line(SettingsReview.noteOnAdministrators, about: silent.map(\.id)))
        }
        return notes
    }
}
