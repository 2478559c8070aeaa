// The situation at a container's start, and the plan for it. Both are values. ContainerPlanner, a
// pure function, makes the plan from the situation.

package import Configuration
package import Messages

/// Everything that the start of a container depends on.
package struct ContainerSituation: Sendable {
    /// The environment variables.
    package var variables: [String: String]
    /// The arguments after `aviary entrypoint`.
    package var arguments: [String]
    /// The container's host name.
    package var hostName: String
    /// Whether this process runs in a container.
    package var isContainer = true
    /// Returns the text of a file; nil if there is no such file.
    package var read: @Sendable (String) -> String?
    /// Returns the names in a directory; nil if there is no such directory.
    package var list: @Sendable (String) -> [String]?
    /// Returns the number of hosts behind a DNS name.
    ///
    /// Only a start asks DNS. A health check must not wait for it.
    package var countHosts: @Sendable (String) -> Int = { _ in 0 }
    package init(
        variables: [String: String], arguments: [String], hostName: String,
        read: @escaping @Sendable (String) -> String?,
        list: @escaping @Sendable (String) -> [String]?
    ) {
        self.variables = variables
        self.arguments = arguments
        self.hostName = hostName
        self.read = read
        self.list = list
    }
}

/// The steps of a container's start: first the files, then one action.
package struct ContainerPlan: Equatable, Sendable {
    /// The last step of the start.
    package enum Action: Equatable, Sendable {
        /// Run a server in the foreground, with the zoo.cfg at this path.
        case serve(configuration: String)
        /// Run a server in the background, with the zoo.cfg at this path.
        case start(configuration: String)
        /// Stop the background server.
        case stop
        /// Stop the background server and start it again, with the zoo.cfg at this path.
        case restart(configuration: String)
        /// Delete old snapshots like `zkCleanup.sh`: keep this many, and the logs that they need.
        case purge(keeping: Int)
        /// Show the mode of the server with this zoo.cfg, like `zkServer.sh status`.
        case showStatus(configuration: String)
        /// Show the version, like `zkServer.sh version`.
        case showVersion
        /// Run the ZooKeeper shell with these arguments.
        case shell([String])
        /// Run a subcommand of this program with its arguments.
        case subcommand([String])
        /// Run another program.
        case execute([String])
    }

    /// A file that is always written as a whole.
    package struct File: Equatable, Sendable {
        /// The absolute path.
        package var path: String
        /// The whole content.
        package var text: String
        /// Whether only the owner may read it.
        package var isPrivate = false
    }

    /// The settings of the log, as the user wrote them; nil means the default.
    package struct Log: Equatable, Sendable {
        /// The lowest level to log, such as `INFO` or `debug`.
        package var level: String?
        /// The format: `json`, or `text` for people.
        package var format: String?
    }

    /// The settings of the server's log.
    package var log = Log()
    /// Directories to create if they are missing.
    package var directories: [String] = []
    /// Files to write, in this order.
    ///
    /// A file that already has its text is not written.
    package var files: [File] = []
    /// The folders of the server's data, which it must be able to write.
    package var storage: [String] = []
    /// The file for a new secret, unless another container has made it first.
    package var newSecret: String?
    /// Files to remove before `files` are written.
    package var obsolete: [String] = []
    /// Notes for the log: the source of each setting, and variables that were ignored.
    package var notes: [String] = []
    /// Nil if the list of servers in the environment agrees with the members.
    package var outdatedList: OutdatedList?
    /// The way to ask the server about its health.
    package var health = ContainerHealth.words(host: "localhost", port: 2181)
    /// What programs in the container need to connect to the server.
    package var access = ContainerAccess()
    /// The address at which clients in the container reach the server.
    package var client: (host: String, port: Int) {
        get { (clientHost, clientPort) }
        set { (clientHost, clientPort) = newValue }
    }
    private var clientHost = "localhost"
    private var clientPort = 2181
    /// Variables to set in the server's environment, in place of existing ones.
    package var variables: [String: String] = [:]
    /// The users that get all rights on the root of a new tree; none if it stays open.
    package var rootUsers: [String] = []
    /// The action after the files are written.
    package var action: Action

    init(_ action: Action) { self.action = action }

    /// Creates the plan that asks the server of a host for its mode; `configuration` has its ports.
    package init(asking configuration: ServerConfiguration, of path: String) {
        self.init(.showStatus(configuration: path))
        let plain = configuration.clientPort.map {
            (host: ContainerHealth.local(configuration.clientPortAddress), port: Int($0))
        }
        let port = plain ?? (configuration.secureClientPort == nil ? client : nil)
        health = ContainerHealth(port, configuration)
        client = port ?? ContainerHealth.securePlace(configuration)
        access.server = configuration
    }

    /// The zoo.cfg of the server that the plan starts; nil if it starts none.
    package var startedConfiguration: String? {
        switch action {
        case .serve(let path), .start(let path), .restart(let path): path
        default: nil
        }
    }

    /// Returns the plan with another action, if its action is to run a server.
    func replacing(_ action: (String) -> Action) -> ContainerPlan {
        var plan = self
        if case .serve(let path) = self.action { plan.action = action(path) }
        return plan
    }
}

/// All mistakes in the environment of a container.
package struct ContainerProblems: Error, Equatable, Sendable {
    /// The mistakes, each with its correction.
    package var messages: [Message]

    init(_ messages: [String]) { self.messages = messages.map { Message($0) } }
    init(_ message: String) { self.messages = [Message(message)] }
    init(_ message: Message) { self.messages = [message] }
}

/// A line of zoo.cfg with its source.
struct ContainerSetting: Equatable {
    var key: String
    var value: String
    /// The variable or file that sets the value, or the name for defaults.
    var source: String
}

/// The lines of a zoo.cfg.
///
/// A later value replaces an earlier one.
struct ContainerSettings: Equatable {
    /// The source of values that no variable and no file sets.
    static let defaultSource = "the default"

    private(set) var all: [ContainerSetting] = []

    subscript(_ key: String) -> String? { all.first { $0.key == key }?.value }

    /// Whether the key has its default value.
    func isDefault(_ key: String) -> Bool {
        all.contains { $0.key == key && $0.source == ContainerSettings.defaultSource }
    }

    mutating func set(_ key: String, _ value: String, _ source: String) {
        let setting = ContainerSetting(key: key, value: value, source: source)
        if let place = all.firstIndex(where: { $0.key == key }) {
            all[place] = setting
        } else {
            all.append(setting)
        }
    }

    mutating func remove(_ isUnwanted: (ContainerSetting) -> Bool) {
        all.removeAll(where: isUnwanted)
    }
}
