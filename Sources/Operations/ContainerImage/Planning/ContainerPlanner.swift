// Plans the start of a container. The functions are pure: the same situation gives the same plan.
// The driver (Container) only carries it out.

internal import AviaryRecords
internal import Configuration
internal import Messages

/// Plans the start of a container.
package enum ContainerPlanner {
    /// The first line of a generated zoo.cfg, which is written again at every start.
    ///
    /// A file without this line belongs to the user and stays as it is.
    package static let mark =
        "# Made by 'aviary entrypoint' from the environment, anew at every start."

    /// Returns the plan, or throws all mistakes.
    ///
    /// `subcommands` are those of this program, because a container can be started with one.
    package static func plan(
        _ situation: ContainerSituation, subcommands: Set<String> = []
    ) throws(ContainerProblems) -> ContainerPlan {
        func serving(
            _ directory: String?, _ file: String?
        ) throws(ContainerProblems) -> ContainerPlan {
            var planner = ContainerServerPlanner(situation, directory: directory, file: file)
            return try planner.plan()
        }
        // The running server may have another configuration than this environment describes.
        func present() throws(ContainerProblems) -> ContainerPlan {
            if let running = try running(in: situation) { return running }
            return try serving(nil, nil)
        }
        func requireContainer(
            _ words: String, _ does: String, _ advice: Message
        ) throws(ContainerProblems) {
            guard !situation.isContainer else { return }
            throw ContainerProblems(
                "this is not a container, and \(words) \(does) the server of its own container. "
                    ++ advice
            )
        }
        switch try ContainerCommand(situation.arguments, subcommands: subcommands) {
        case .serve(let directory, let file): return try serving(directory, file)
        case .start(let directory, let file):
            return try serving(directory, file).replacing { .start(configuration: $0) }
        case .restart(let directory, let file):
            return try serving(directory, file).replacing { .restart(configuration: $0) }
        case .stop:
            try requireContainer("zkServer.sh stop", "stops", "To stop an ensemble: \(run: .down)")
            return ContainerPlan(.stop)
        case .purge(let count, let folder):
            if !namesServer(situation) {
                try requireContainer(
                    "zkCleanup.sh", "cleans up after",
                    "Name the folder of a server's zoo.cfg: ZOOCFGDIR=DIR")
            }
            let plan = try present()
            if let folder, let data = plan.storage.first,
                folder.split(separator: "/") != data.split(separator: "/")
            {
                throw ContainerProblems(
                    "the snapshots of this server are in \(data), not in \(folder)")
            }
            return plan.replacing { _ in .purge(keeping: count) }
        case .status(nil, nil): return try present().asking
        case .status(let directory, let file): return try serving(directory, file).asking
        case .version: return ContainerPlan(.showVersion)
        case .shell(let words): return ContainerPlan(.shell(words))
        case .subcommand(let words): return ContainerPlan(.subcommand(words))
        case .execute(let words): return ContainerPlan(.execute(words))
        }
    }
}

extension ContainerPlanner {
    /// The variables that name a configuration.
    private static let places = ["ZOO_CONF_DIR", "ZOOCFGDIR", "ZOOCFG"]

    /// Whether the environment names a configuration that is there.
    private static func namesServer(_ situation: ContainerSituation) -> Bool {
        guard places.contains(where: { situation.variables[$0] != nil }) else { return false }
        let planner = ContainerServerPlanner(situation, directory: nil, file: nil)
        return situation.read(planner.path) != nil
    }

    /// Returns the plan that the container's running server was started with; nil if none runs.
    package static func running(
        in situation: ContainerSituation
    ) throws(ContainerProblems) -> ContainerPlan? {
        guard let server = ContainerProcess.server(in: situation) else { return nil }
        // A caller that names another configuration for this one command means another server.
        if let variables = server.variables, !variables.isEmpty,
            places.contains(where: { situation.variables[$0] ?? variables[$0] != variables[$0] })
        {
            return nil
        }
        var situation = situation
        situation.arguments = server.words
        if let variables = server.variables, !variables.isEmpty { situation.variables = variables }
        return try plan(situation)
    }
}

extension ContainerPlan {
    /// The plan that asks this server for its mode.
    fileprivate var asking: ContainerPlan {
        guard case .serve(let path) = action else { return self }
        var plan = ContainerPlan(.showStatus(configuration: path))
        plan.client = client
        plan.health = health
        plan.access = access
        return plan
    }
}

/// Plans the start of a server.
struct ContainerServerPlanner {
    let situation: ContainerSituation
    var environment: ContainerEnvironment
    var settings = ContainerSettings()
    var notes: [String] = []
    private var outdatedList: OutdatedList?
    private let directory: String
    private let file: String?

    init(_ situation: ContainerSituation, directory: String?, file: String?) {
        self.situation = situation
        var environment = ContainerEnvironment(situation)
        let places = ["ZOO_CONF_DIR", "ZOOCFGDIR"].compactMap { environment.place($0) }
        self.directory = directory ?? places.first ?? "/conf"
        let name = environment.place("ZOOCFG")
        self.file = file ?? name
        self.environment = environment
    }

    /// The path of the zoo.cfg that is read or made.
    var path: String {
        let name = file ?? "zoo.cfg"
        return name.contains("/") ? name : "\(directory)/\(name)"
    }

    mutating func plan() throws(ContainerProblems) -> ContainerPlan {
        let path = path
        if let text = situation.read(path), !text.hasPrefix(ContainerPlanner.mark) {
            return try adopt(text, path)
        }
        if file != nil, situation.read(path) == nil {
            throw ContainerProblems(
                "there is no configuration \(path). Mount it, or leave out its name: the "
                    + "configuration is then made from the environment")
        }
        return try generate(path)
    }

    // MARK: The user's own zoo.cfg

    private mutating func adopt(
        _ text: String, _ path: String
    ) throws(ContainerProblems) -> ContainerPlan {
        let settingsOfFile = PropertiesFile(text)
        var ignored = ContainerSettings()
        try ContainerLogins(&environment).refuse(with: path)
        try ContainerSecret(&environment).refuse(with: path)
        environment.apply(to: &ignored)
        guard environment.problems.isEmpty else { throw ContainerProblems(environment.problems) }
        var (configuration, problems) = ServerConfiguration.parse(
            text, file: path, environment: ServerEnvironment(javaFlags: environment.javaFlags))
        var plan = ContainerPlan(.serve(configuration: path))
        plan.variables = environment.serverVariables
        // The server itself reports errors in its files.
        guard !problems.contains(where: { $0.severity == .error }) else { return plan }
        if let dynamic = settingsOfFile["dynamicConfigFile"]?.value,
            let members = situation.read(dynamic),
            let membership = try? DynamicFile.parse(members, file: dynamic)
        {
            configuration.membership = membership
        }
        problems = configuration.checkMembers(file: path)
        guard !problems.contains(where: { $0.severity == .error }) else { return plan }
        try ContainerLogins.requireIfAsked(in: configuration, &environment)
        let names = Set(ignored.all.map(\.source)).sorted()
        if !names.isEmpty {
            notes.append(
                "\(path) is used unchanged, without \(names.joined(separator: ", ")). To make a "
                    + "new one from the environment, remove the file")
        }
        waitForAllVoters(of: configuration, &plan)
        plan.log = environment.log
        plan.directories = [configuration.dataDirectory]
        plan.storage = [configuration.dataDirectory, configuration.logDirectory]
        try checkVolumes(&plan)
        let id = try identify(configuration, &plan)
        listen(placed(configuration, id), &plan)
        plan.notes = notes + environment.notes + environment.javaNotes
        return plan
    }

    // MARK: A zoo.cfg from the environment

    private mutating func generate(_ path: String) throws(ContainerProblems) -> ContainerPlan {
        setDefaults()
        let problemsOfSpec = readSpec()
        environment.makeWayForOptions(in: &settings)
        let logins = ContainerLogins(&environment)
        logins.apply(to: &settings)
        environment.apply(to: &settings)
        let problems = environment.problems + logins.problems + problemsOfSpec
        guard problems.isEmpty else { throw ContainerProblems(problems) }
        let data = settings["dataDir"] ?? "/data"
        placeLog(beside: data)
        var path = path
        if settings["reconfigEnabled"] == "true" {
            // The members can change at run time, so they are stored with the data, not in the
            // container.
            path = data + "/zoo.cfg"
            adoptCommitted(in: data)
        }
        let loginFile = logins.file(beside: path, in: &settings)
        let obsolete = try join(data)
        waitForAllVoters()
        setServerCount()
        if settings["standaloneEnabled"] == "false", !hasMembers {
            // A pod gets its members at its start; other commands in it plan without them.
            let isPod = environment.place("AVIARY_STATEFUL_SET") != nil
            let ofPod = isPod ? ContainerIdentity.id(ofPod: situation.hostName, among: []) : nil
            settings.set(
                "server.\(environment.identity?.id ?? ofPod ?? 1)",
                "localhost:2888:3888\(impliedClientPort)",
                "the default")
        }
        setFoundingID()
        let configuration = try parse(path)
        try ContainerLogins.requireIfAsked(in: configuration, &environment)
        var plan = ContainerPlan(.serve(configuration: path))
        plan.variables = environment.serverVariables
        plan.log = environment.log
        (plan.obsolete, plan.outdatedList) = (obsolete, outdatedList)
        plan.files = try loginFile + ContainerSecret(&environment).file(beside: path, configuration)
        // Anywhere else, a missing file is a missing mount, and each container would make its own secret.
        if configuration.secretFile == ContainerVariables.sharedSecret {
            plan.newSecret = configuration.secretFile
        }
        // A server that only joins must not close the tree of others.
        if settings["db.autocreate"] != "false" { plan.rootUsers = logins.rootUsers }
        plan.storage = [data, configuration.logDirectory]
        plan.directories = plan.storage
        try checkVolumes(&plan)
        if let cut = path.lastIndex(of: "/"), cut > path.startIndex {
            plan.directories.append(String(path[..<cut]))
        }
        let id = try identify(configuration, &plan)
        setListeners(placed(configuration, id), id)
        let complete = placed(try parse(path), id)
        listen(complete, &plan)
        let hasPassword = PropertiesFile(text).hasPassword
        plan.files.insert(ContainerPlan.File(path: path, text: text, isPrivate: hasPassword), at: 0)
        plan.notes = summary(of: complete, id)
        return plan
    }

    var hasMembers: Bool {
        settings["dynamicConfigFile"] != nil
            || settings.all.contains { Membership.isKey($0.key) }
    }

    private mutating func setDefaults() {
        let (data, logs) = volumes
        let chosen = environment.place("ZOO_DATA_DIR")
        settings.set("dataDir", chosen ?? data, chosen == nil ? "the default" : "ZOO_DATA_DIR")
        let chosenLogs = environment.place("ZOO_DATA_LOG_DIR")
        settings.set(
            "dataLogDir", chosenLogs ?? logs, chosenLogs == nil ? "the default" : "ZOO_DATA_LOG_DIR"
        )
        for (key, value) in [
            ("tickTime", "2000"), ("initLimit", "5"), ("syncLimit", "2"),
            ("autopurge.snapRetainCount", "3"), ("autopurge.purgeInterval", "24"),
            ("maxClientCnxns", "60"), ("standaloneEnabled", "true"), ("admin.enableServer", "true"),
        ] {
            settings.set(key, value, "the default")
        }
        guard environment.place("AVIARY_STATEFUL_SET") != nil else { return }
        // The pods decide among themselves which of them may found the ensemble.
        for (key, value) in [
            ("reconfigEnabled", "true"), ("standaloneEnabled", "false"),
            (ContainerVariables.serverCountKey, "0"), ("aviary.admitSuperUser", "true"),
        ] {
            settings.set(key, value, "AVIARY_STATEFUL_SET")
        }
        PodTLS.apply(environment.place(PodTLS.variable), to: &settings)
    }

    /// Uses the members that the ensemble has agreed on; they override every list in the
    /// environment.
    private mutating func adoptCommitted(in data: String) {
        let prefix = "zoo.cfg.dynamic."
        let names = (situation.list(data) ?? []).filter {
            $0.hasPrefix(prefix) && DynamicFile.version(ofFile: $0) > 0
        }
        let sorted = names.sorted {
            DynamicFile.version(ofFile: $0) > DynamicFile.version(ofFile: $1)
        }
        for name in sorted {
            let path = "\(data)/\(name)"
            guard let text = situation.read(path), !text.isEmpty,
                let members = try? DynamicFile.parse(text, file: path)
            else { continue }
            // These set-ups change the members without the list.
            let changers = ["AVIARY_STATEFUL_SET", "AVIARY_SHARED_DIR", "AVIARY_JOIN"]
            if changers.allSatisfy({ situation.variables[$0] ?? "" == "" }) {
                outdatedList = OutdatedList(settings, members: members)
            }
            notes += outdatedList.map { ["\($0.text). To correct that, \($0.cure)"] } ?? []
            settings.remove { Membership.isKey($0.key) }
            settings.set("dynamicConfigFile", path, "the data volume")
            notes.append(
                "the members come from \(path), on which the ensemble has agreed. A list in the "
                    + "environment counts only at the first start")
            return
        }
    }

    private func parse(_ path: String) throws(ContainerProblems) -> ServerConfiguration {
        var (configuration, problems) = ServerConfiguration.parse(
            text, file: path, environment: ServerEnvironment(javaFlags: environment.javaFlags))
        if let file = settings["dynamicConfigFile"], let text = situation.read(file),
            let membership = try? DynamicFile.parse(text, file: file)
        {
            configuration.membership = membership
        }
        problems += configuration.checkMembers(file: path)
        let messages = problems.filter { $0.severity == .error }.map { problem in
            guard problem.file == path else { return "\(problem.file): \(problem.message)" }
            // Line 1 of the file is the mark.
            let place = (problem.line ?? 0) - 2
            let source =
                settings.all.indices.contains(place) ? settings.all[place].source : "zoo.cfg"
            return "\(source): \(problem.message)"
        }
        guard messages.isEmpty else { throw ContainerProblems(messages) }
        return configuration
    }

    private var text: String {
        ContainerPlanner.mark + "\n" + settings.all.map { "\($0.key)=\($0.value)\n" }.joined()
    }

    // MARK: Identity

    /// Decides the id of the server, and plans a `myid` file if there is none.
    private mutating func identify(
        _ configuration: ServerConfiguration, _ plan: inout ContainerPlan
    ) throws(ContainerProblems) -> Int? {
        let path = configuration.dataDirectory + "/myid"
        var stored: Int?
        if let text = situation.read(path), !text.isEmpty {
            do throws(ConfigurationProblem) {
                stored = Int(try MyID.parse(text, file: path).rawValue)
            } catch {
                throw ContainerProblems(
                    "\(path): \(error.message). Correct it, or remove it and set ZOO_MY_ID")
            }
        }
        let members = configuration.membership.members
        let identity = ContainerIdentity(
            named: environment.identity, hostName: situation.hostName, file: path, stored: stored,
            hasAgreedMembers: settings["dynamicConfigFile"] != nil)
        let isAlone = configuration.isStandalone
        guard let decided = try identity.decide(among: members, isAlone: isAlone) else {
            return nil
        }
        if stored == nil {
            plan.files.append(ContainerPlan.File(path: path, text: "\(decided.id)\n"))
        }
        notes.append("server \(decided.id) (id from \(decided.reason))")
        if isAlone, members.isEmpty, decided.id > 1 {
            notes.append(
                "server \(decided.id) runs standalone, because no list has other servers. To list "
                    + "them, set ZOO_SERVERS")
        }
        return decided.id
    }

    // MARK: Summary for the log

    private func summary(of configuration: ServerConfiguration, _ id: Int?) -> [String] {
        var lines = notes + environment.notes + environment.javaNotes
        if !environment.used.isEmpty {
            lines.append(
                "from the environment: \(environment.used.sorted().joined(separator: ", "))")
        }
        for setting in settings.all {
            let isSecret =
                setting.key.lowercased().contains("password") || setting.key.contains("superDigest")
            lines.append("zoo.cfg: \(setting.key)=\(isSecret ? "(not shown)" : setting.value)")
        }
        return lines
    }
}
