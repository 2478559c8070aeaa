// Turns environment variables into lines of zoo.cfg, each with the name of its variable.

internal import AviaryRecords
internal import Configuration

/// The settings in the environment of a container.
struct ContainerEnvironment {
    /// The non-empty variables.
    ///
    /// The text of the file in `NAME_FILE` is stored under `NAME`.
    private(set) var values: [String: String] = [:]
    /// The id of this server, and the variable that sets it.
    private(set) var identity: (id: Int, source: String)?
    /// The settings of the log.
    ///
    /// If several variables set one, the first variable counts.
    private(set) var log = ContainerPlan.Log()
    /// The variables that had an effect.
    private(set) var used: [String] = []
    /// Notes about variables that have no effect, or not the expected one, with the reason.
    var notes: [String] = []
    /// The mistakes in the environment.
    private(set) var problems: [String] = []
    /// The servers found so far in each list.
    private var listed: [String: Set<String>] = [:]

    init(_ situation: ContainerSituation) {
        // An empty variable counts as unset, as in shells. For a service called zookeeper-client,
        // Kubernetes sets ZOOKEEPER_CLIENT_PORT to an address, which is not meant for this server.
        values = situation.variables.filter { !$0.value.isEmpty && !$0.value.hasPrefix("tcp://") }
        dropQuotes()
        for name in values.keys.sorted() where name.hasSuffix("_FILE") {
            let plain = String(name.dropLast(5))
            guard ContainerVariable.byName[name] == nil, ContainerVariable.byName[plain] != nil,
                let path = values.removeValue(forKey: name)
            else { continue }
            if values[plain] != nil {
                problems.append("\(name) and \(plain) are both set: remove one of them")
            } else if let text = situation.read(path) {
                values[plain] = String(text.prefix { $0 != "\n" && $0 != "\r\n" })
            } else {
                problems.append("\(name)=\(path): the file is missing or cannot be read")
            }
        }
    }

    /// Removes quotes that a list in YAML has left in a value: `- ZOO_SERVERS="server.1=…"`.
    ///
    /// Passwords stay as they are, because they can contain quotes.
    private mutating func dropQuotes() {
        for (name, value) in values.sorted(by: { $0.key < $1.key })
        where ContainerEnvironment.isOurs(name) && !name.uppercased().contains("PASSWORD") {
            guard value.count > 2, let quote = value.first, quote == value.last,
                quote == "\"" || quote == "'"
            else { continue }
            values[name] = String(value.dropFirst().dropLast())
            notes.append("\(name) is read without the quotes around its value")
        }
    }

    /// Returns the value of a variable that the planner reads itself.
    mutating func place(_ name: String) -> String? {
        guard let value = values[name] else { return nil }
        if !used.contains(name) { used.append(name) }
        return value
    }

    /// Adds the settings from the environment.
    mutating func apply(to settings: inout ContainerSettings) {
        for variable in ContainerVariable.all {
            guard let value = values[variable.name] else { continue }
            apply(variable, value, to: &settings)
        }
        let names = values.keys.sorted()
        for name in names where name.hasPrefix("ZOO_CFG_") && name != "ZOO_CFG_EXTRA" {
            let key = String(name.dropFirst(8).map { $0 == "_" ? "." : $0 })
            set(key, values[name] ?? "", name, in: &settings)
        }
        for (name, number) in numbered("ZOOKEEPER_SERVER_", names) {
            // The address at which others reach this server may not exist in its own container.
            let isOwn = identity?.id == number
            let host = isOwn ? "0.0.0.0" : values[name] ?? ""
            checkNew("server.\(number)", in: "ZOOKEEPER_SERVER_N")
            set("server.\(number)", "\(host):2888:3888", name, in: &settings)
        }
        for (name, _) in numbered("ADDITIONAL_ZOOKEEPER_", names) {
            addLine(values[name] ?? "", name, of: "ADDITIONAL_ZOOKEEPER_N", to: &settings)
        }
        noteUnknown(names)
    }

    private func numbered(_ prefix: String, _ names: [String]) -> [(name: String, number: Int)] {
        names.compactMap { name in
            ContainerServers.number(of: name, after: prefix).map { (name, $0) }
        }.sorted { $0.number < $1.number }
    }

    mutating func set(
        _ key: String, _ value: String, _ source: String, in settings: inout ContainerSettings
    ) {
        guard !value.contains(where: \.isNewline) else {
            problems.append("\(source) has more than one line, but a value of zoo.cfg has only one")
            return
        }
        settings.set(key, value, source)
        if !used.contains(source) { used.append(source) }
    }

    private mutating func apply(
        _ variable: ContainerVariable, _ value: String, to settings: inout ContainerSettings
    ) {
        let name = variable.name
        switch variable.meaning {
        case .key(let key): set(key, value, name, in: &settings)
        case .flag(let key):
            set(
                key, ContainerEnvironment.flag(value).map(String.init) ?? value, name, in: &settings
            )
        case .identity: identify(value, name)
        case .servers: list(value, name, in: &settings)
        case .numberedServers:
            // Confluent's image starts the servers of an ensemble with these limits.
            for (key, value) in [("initLimit", "10"), ("syncLimit", "5")]
            where settings.isDefault(key) {
                settings.set(key, value, ContainerSettings.defaultSource)
            }
            for line in ContainerServers.numbered(value) {
                set(line.key, line.value, name, in: &settings)
            }
        case .numbered(let kind):
            for line in ContainerServers.numbered(value, kind) {
                set(line.key, line.value, name, in: &settings)
            }
        case .logLevel:
            // The value is a level and then appenders, as in logback and log4j.
            let word = value.split { $0 == "," || $0.isWhitespace }.first.map(String.init)
            if log.level == nil { log.level = word }
            used.append(name)
        case .logFormat:
            if !["json", "text"].contains(value.lowercased()) {
                problems.append("\(name)=\(value): the log format is json or text")
            }
            if log.format == nil { log.format = value }
            used.append(name)
        case .lines:
            for word in value.split(whereSeparator: \.isWhitespace) {
                addLine(String(word), name, of: name, to: &settings)
            }
        case .javaOptions: used.append(name)
        case .clientPort: takeClientPort(value, name, in: &settings)
        case .clientTLS:
            guard ContainerEnvironment.flag(value) == true else { return }
            set("secureClientPort", values["ZOO_TLS_PORT_NUMBER"] ?? "3181", name, in: &settings)
        case .metrics:
            guard ContainerEnvironment.flag(value) == true else { return }
            set(
                "metricsProvider.className",
                "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider", name,
                in: &settings)
        case .place, .accepted: break
        case .withoutEffect(let reason): notes.append("\(name) has no effect: \(reason)")
        case .protection(let reason):
            // A server must not run open if the user has asked for a protection.
            guard ContainerEnvironment.flag(value) != false else { return }
            problems.append(
                "\(name)=\(value) asks for a protection that this server does not have: \(reason). "
                    + "To run without it, set the variable to no")
        }
    }

    private mutating func identify(_ value: String, _ name: String) {
        guard let id = Int(value) else {
            problems.append("\(name)=\(value): a server's id is a number, such as 1")
            return
        }
        if let refusal = ServerID.refusal(of: [ServerID(Int64(id))]) {
            problems.append("\(name)=\(value): \(refusal)")
            return
        }
        if let identity, identity.id != id {
            problems.append(
                "\(identity.source)=\(identity.id) and \(name)=\(id) disagree: remove one of them"
            )
            return
        }
        if identity == nil { identity = (id, name) }
        used.append(name)
    }

    private mutating func list(
        _ value: String, _ name: String, in settings: inout ContainerSettings
    ) {
        do throws(ContainerProblems) {
            let lines = try ContainerServers.lines(
                value, clientPort: values["ZOO_PORT_NUMBER"] ?? "2181")
            for line in lines {
                checkNew(line.key, in: name)
                set(line.key, line.value, name, in: &settings)
            }
            if lines.isEmpty { notes.append("\(name) has one server: it runs standalone") }
        } catch {
            problems += error.messages.map(\.plainText)
        }
    }

    private mutating func addLine(
        _ line: String, _ name: String, of list: String, to settings: inout ContainerSettings
    ) {
        guard let pair = ContainerServers.pair(line) else {
            notes.append("\(name): \(line) is not KEY=VALUE and has no effect")
            return
        }
        checkNew(pair.key, in: list)
        set(pair.key, pair.value, name, in: &settings)
    }

    /// Reports a server number that a list has twice.
    ///
    /// The ensemble would have fewer servers than intended, and each server would know another part
    /// of it.
    private mutating func checkNew(_ key: String, in list: String) {
        guard let number = ContainerServers.number(of: key, after: "server."),
            !self.listed[list, default: []].insert("server.\(number)").inserted
        else { return }
        let problem = "server.\(number) is in \(list) twice: every server needs its own number"
        if !problems.contains(problem) { problems.append(problem) }
    }

    /// Whether a variable of this name is meant for this image.
    private static func isOurs(_ name: String) -> Bool {
        ContainerVariable.byName[name] != nil
            || ["ZOO_", "ZOOKEEPER_", "AVIARY_", "ADDITIONAL_ZOOKEEPER_"].contains(
                where: name.hasPrefix)
    }

    private mutating func noteUnknown(_ names: [String]) {
        for name in names where ContainerEnvironment.isOurs(name) && !used.contains(name) {
            guard ContainerVariable.byName[name] == nil, !isOfKubernetes(name) else { continue }
            let near = NearestWord.of(name, in: ContainerVariable.byName.keys)
            notes.append(
                "\(name) is not known and has no effect"
                    + (near.map { "; did you mean \($0)?" } ?? "")
            )
        }
    }

    /// Whether Kubernetes sets the variable in every container, to describe a service.
    private func isOfKubernetes(_ name: String) -> Bool {
        name.contains("_SERVICE_HOST") || name.contains("_SERVICE_PORT") || name.contains("_PORT_")
    }

    /// Parses the usual spellings of yes and no.
    static func flag(_ value: String) -> Bool? {
        switch value.lowercased() {
        case "yes", "true", "1", "on": true
        case "no", "false", "0", "off": false
        default: nil
        }
    }
}
