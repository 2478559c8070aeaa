import AviaryRecords

/// Reads the entries of a zoo.cfg, one at a time.
struct ServerConfigurationParser {
    /// The most problems; a file with more is some other file.
    private static let problemCountMax = 200

    let properties: PropertiesFile
    private let file: String
    var configuration = ServerConfiguration()
    var problems: [ConfigurationProblem] = []
    /// Accepted keys without effect, by the reason.
    private var withoutEffect: [String: [PropertiesFile.Entry]] = [:]

    /// The options of the process.
    ///
    /// The file takes precedence.
    private let options: [PropertiesFile.Entry]
    /// Whether a server is starting.
    ///
    /// Otherwise the file is only being checked.
    let isStart: Bool

    init(
        _ properties: PropertiesFile, file: String, options: [PropertiesFile.Entry], isStart: Bool
    ) {
        self.isStart = isStart
        self.properties = properties
        self.file = file
        self.options = options
    }

    mutating func run() {
        configuration.entries = properties.entries
        var last: [String: PropertiesFile.Entry] = [:]
        for entry in properties.entries { last[entry.key] = entry }
        for entry in options where last[entry.key] == nil { readExplaining(entry) }
        for entry in properties.entries where last[entry.key] == entry {
            guard problems.count < Self.problemCountMax else {
                return error(
                    "the lines before this one have \(Self.problemCountMax) problems, which is the "
                        + "limit. Is this a zoo.cfg?", entry)
            }
            readExplaining(entry)
        }
        finish()
    }

    mutating func error(_ message: String, _ entry: PropertiesFile.Entry?) {
        problems.append(problem(.error, message, entry))
    }

    mutating func warn(_ message: String, _ entry: PropertiesFile.Entry?) {
        problems.append(problem(.warning, message, entry))
    }

    /// Creates a problem.
    ///
    /// An option of the process has no line in the file, so the problem names the option.
    private func problem(
        _ severity: ConfigurationProblem.Severity, _ message: String,
        _ entry: PropertiesFile.Entry?
    ) -> ConfigurationProblem {
        ConfigurationProblem(
            severity, message, file: entry?.option ?? file,
            line: entry?.option == nil ? entry?.line : nil)
    }

    /// Reads an entry, and explains comments and quotes in its value.
    ///
    /// They are the most frequent cause of wrong values.
    private mutating func readExplaining(_ entry: PropertiesFile.Entry) {
        let count = problems.count
        read(entry)
        guard let hint = entry.hint, !Membership.isKey(entry.key) else { return }
        if problems.count > count {
            problems[problems.count - 1].message += ". \(hint)"
        } else {
            warn("\(entry.key): \(hint)", entry)
        }
    }

    private mutating func read(_ entry: PropertiesFile.Entry) {
        let key = entry.key.hasPrefix("zookeeper.") ? String(entry.key.dropFirst(10)) : entry.key
        if Membership.isKey(key) {
            // An entry with the prefix `zookeeper.`, or an option of the process, does not define a
            // member.
            if entry.key != key || entry.option != nil {
                warn("\(key)=\(entry.value) works only in the file, without zookeeper.", entry)
            }
            return
        }
        if let row = ConfigurationKey.all[key] { return row.read(&self, entry) }
        if readAccessFamily(key, entry) || readTLSFamily(key, entry) { return }
        // Most keys resemble no security key, and a file may have many that need no suggestion.
        let isAccepted = KnownKeys.reasonForNoEffect(key) != nil
        let isFar = isAccepted && NearestWord.of(key, in: SecurityKeys.closing) == nil
        let nearest = isFar ? nil : KnownKeys.nearest(to: key)
        if let nearest, SecurityKeys.closing.contains(nearest), !isSet(nearest) {
            return error(
                "unknown key \(entry.key); did you mean \(nearest)? The server does not start, "
                    + "because it could be open. Correct or remove the key", entry)
        }
        if let reason = KnownKeys.reasonForNoEffect(key) {
            return withoutEffect[reason, default: []].append(entry)
        }
        if Membership.isKey(key.lowercased()) {
            return error("you wrote \(entry.key), the key is \(key.lowercased())", entry)
        }
        if let nearest, nearest.lowercased() == key.lowercased() {
            return warn(
                "you wrote \(entry.key), the key is \(nearest): this line has no effect", entry)
        }
        warn("unknown key \(entry.key)\(nearest.map { "; did you mean \($0)?" } ?? "")", entry)
    }

    private func isSet(_ key: String) -> Bool {
        (options + properties.entries).contains { $0.key == key || $0.key == "zookeeper." + key }
    }

    /// Refuses options of the process that would close the server if they had their prefix.
    mutating func refuseUnprefixed(_ names: [String]) {
        for name in names where name.hasPrefix("-D") {
            let key = String(name.dropFirst(2))
            guard SecurityKeys.closing.contains(key), JavaOptions.key(ofProperty: key) == nil,
                !isSet(key)
            else { continue }
            let isOfFile = ConfigurationKey.all[key]?.traits.contains(.file) == true
            error(
                "this option has no effect, so the server could be open. Write "
                    + (isOfFile ? "\(key) into zoo.cfg" : "-Dzookeeper.\(key)") + ", or remove it",
                PropertiesFile.Entry(key: key, value: "", line: 0, option: name))
        }
    }

    private mutating func finish() {
        for (reason, entries) in withoutEffect.sorted(by: { $0.key < $1.key }) {
            let keys = entries.map { $0.option ?? $0.key }.joined(separator: ", ")
            warn(
                "accepted, but these keys \(reason): \(keys)",
                entries.first { $0.option == nil } ?? entries.first)
        }
        if configuration.dataDirectory.isEmpty {
            let slip = properties.entries.first {
                $0.key.lowercased() == "datadir" && $0.key != "dataDir"
            }
            error(
                slip.map { "dataDir is missing: you wrote \($0.key), the key is dataDir" }
                    ?? "dataDir is missing: add the directory for snapshots, dataDir=/path", slip)
        }
        if configuration.logDirectory.isEmpty {
            configuration.logDirectory = configuration.dataDirectory
        }
        for address in [
            \.clientPortAddress, \.secureClientPortAddress, \.admin.address, \.metrics.address,
        ]
            as [WritableKeyPath<ServerConfiguration, String?>]
        {
            configuration[keyPath: address] = configuration[keyPath: address].map(
                ListenAddress.plain)
        }
        if configuration.clientPortAddress != nil, configuration.clientPort == nil {
            error("clientPortAddress needs a clientPort", properties["clientPortAddress"])
        }
        let shortest = configuration.sessionTimeoutMin, longest = configuration.sessionTimeoutMax
        let least = shortest >= 0 ? shortest : configuration.tickTime &* 2
        let most = longest >= 0 ? longest : configuration.tickTime &* 20
        if least > most {
            error(
                "minSessionTimeout (\(least) ms) is greater than maxSessionTimeout (\(most) ms)",
                properties["minSessionTimeout"] ?? properties["maxSessionTimeout"])
        }
        checkAccess()
        checkQuorumLogin()
        readMembers()
    }

    private mutating func readMembers() {
        let listed = properties.entries.filter { Membership.isKey($0.key) }
        if configuration.dynamicConfigFile != nil, let first = listed.first {
            error(
                "both \(first.key) and dynamicConfigFile are set: list servers in only one file",
                first)
        }
        do throws(MembershipProblem) {
            configuration.membership = try Membership(version: 0, entries: listed)
            guard !configuration.severalAddressesEnabled else { return }
            for member in configuration.membership.members where !member.further.isEmpty {
                let key = "server.\(member.id)"
                error("\(key) \(Member.needsKey)", properties[key])
            }
        } catch {
            let hint = listed.first { $0.line == error.line }?.hint.map { ". \($0)" } ?? ""
            problems.append(
                ConfigurationProblem(.error, error.message + hint, file: file, line: error.line))
        }
    }
}
