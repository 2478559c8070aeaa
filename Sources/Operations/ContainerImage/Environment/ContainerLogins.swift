import Configuration
import Formats
import Messages

/// The users and passwords in Bitnami's variables, as a JAAS file and its keys in zoo.cfg.
struct ContainerLogins {
    private static let fileKey = "java.security.auth.login.config"

    /// The users that may log in as clients.
    private(set) var rootUsers: [String] = []
    /// The mistakes in the variables.
    private(set) var problems: [String] = []
    private var sections: [String] = []
    private var keys: [ContainerSetting] = []

    init(_ environment: inout ContainerEnvironment) {
        do { try read(&environment) } catch { problems = error.messages.map(\.plainText) }
    }

    private mutating func read(_ environment: inout ContainerEnvironment) throws(ContainerProblems)
    {
        if try ContainerLogins.isOn("ZOO_ENABLE_AUTH", &environment) {
            let users = try ContainerLogins.users(
                "ZOO_SERVER", for: "ZOO_ENABLE_AUTH", &environment)
            rootUsers = users.map(\.name)
            add("Server", users.map { ("user_" + $0.name, $0.password) })
            let provider = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
            set("authProvider.1", provider, "ZOO_ENABLE_AUTH")
        }
        guard try ContainerLogins.isOn("ZOO_ENABLE_QUORUM_AUTH", &environment) else { return }
        let users = try ContainerLogins.users(
            "ZOO_QUORUM_SERVER", for: "ZOO_ENABLE_QUORUM_AUTH", &environment)
        guard let user = environment.place("ZOO_QUORUM_LEARNER_USER"),
            let password = environment.place("ZOO_QUORUM_LEARNER_PASSWORD")
        else {
            throw ContainerProblems(
                "ZOO_ENABLE_QUORUM_AUTH needs ZOO_QUORUM_LEARNER_USER and ZOO_QUORUM_LEARNER_PASSWORD"
            )
        }
        add("QuorumServer", users.map { ("user_" + $0.name, $0.password) })
        add("QuorumLearner", [("username", user), ("password", password)])
        for key in ["enableSasl", "learnerRequireSasl", "serverRequireSasl"] {
            set("quorum.auth." + key, "true", "ZOO_ENABLE_QUORUM_AUTH")
        }
    }

    private static func isOn(
        _ name: String, _ environment: inout ContainerEnvironment
    ) throws(ContainerProblems) -> Bool {
        guard let value = environment.place(name) else { return false }
        guard let flag = ContainerEnvironment.flag(value) else {
            throw ContainerProblems("\(name)=\(value): write yes or no")
        }
        return flag
    }

    private static func users(
        _ prefix: String, for flag: String, _ environment: inout ContainerEnvironment
    ) throws(ContainerProblems) -> [(name: String, password: String)] {
        let lists = ["_USERS", "_PASSWORDS"].map { suffix in
            (environment.place(prefix + suffix) ?? "").split { ",; ".contains($0) }.map(String.init)
        }
        guard !lists[0].isEmpty, lists[0].count == lists[1].count else {
            throw ContainerProblems(
                "\(flag)=yes needs \(prefix)_USERS and \(prefix)_PASSWORDS with as many users as "
                    + "passwords, separated by commas. They have \(lists[0].count) and \(lists[1].count)"
            )
        }
        return Array(zip(lists[0], lists[1]))
    }

    private mutating func set(_ key: String, _ value: String, _ source: String) {
        keys.append(ContainerSetting(key: key, value: value, source: source))
    }

    private mutating func add(_ section: String, _ options: [(String, String)]) {
        func quoted(_ text: String) -> String {
            "\"" + text.escaping(["\\": "\\\\", "\"": "\\\"", "\n": "\\n", "\r": "\\r"]) + "\""
        }
        let lines = options.map { "\n    \(quoted($0.0))=\(quoted($0.1))" }.joined()
        let module = "org.apache.zookeeper.server.auth.DigestLoginModule"
        sections.append("\(section) {\n    \(module) required\(lines);\n};\n")
    }

    func apply(to settings: inout ContainerSettings) {
        for setting in keys { settings.set(setting.key, setting.value, setting.source) }
    }

    /// Returns the JAAS file, and names it in zoo.cfg; nothing if logins are off.
    func file(beside path: String, in settings: inout ContainerSettings) -> [ContainerPlan.File] {
        guard let source = keys.first?.source else { return [] }
        let folder = path.lastIndex(of: "/").map { path[...$0] } ?? ""
        let file = folder + "zoo_jaas.conf"
        settings.set(ContainerLogins.fileKey, String(file), source)
        return [ContainerPlan.File(path: String(file), text: sections.joined(), isPrivate: true)]
    }

    /// Throws if `ALLOW_ANONYMOUS_LOGIN` asks for logins, and the server has none.
    static func requireIfAsked(
        in configuration: ServerConfiguration, _ environment: inout ContainerEnvironment
    ) throws(ContainerProblems) {
        let name = "ALLOW_ANONYMOUS_LOGIN"
        guard let value = environment.place(name), !value.isEmpty, try !isOn(name, &environment),
            configuration.access.loginFile == nil, configuration.access.schemesRequired.isEmpty
        else { return }
        throw ContainerProblems(
            "\(name)=\(value), but the server has no logins, and would serve every client. Set "
                + "ZOO_ENABLE_AUTH=yes with its users, or remove \(name)")
    }

    /// Throws if logins are on, because the user's own zoo.cfg would leave the server open.
    func refuse(with path: String) throws(ContainerProblems) {
        guard problems.isEmpty else { throw ContainerProblems(problems) }
        guard let source = keys.first?.source else { return }
        throw ContainerProblems(
            "\(source) has no effect, because \(path) is used unchanged. Remove the variable, and name "
                + "a JAAS file there: \(ContainerLogins.fileKey)")
    }
}
