// Options for a Java machine. They are only passed on here: the server reads those that set a
// property, by the rules of 'aviary server'.

internal import Configuration

extension ContainerEnvironment {
    /// The variables with Java options, in the order in which ZooKeeper's scripts join them.
    ///
    /// If two options set the same key, the last one counts.
    private static let javaNames = ["KAFKA_OPTS", "SERVER_JVMFLAGS", "JVMFLAGS"]

    /// All options, one after the other.
    var javaFlags: String {
        ContainerEnvironment.javaNames.compactMap { values[$0] }.joined(separator: " ")
    }

    /// The variables to set for the server, which knows the names of ZooKeeper's scripts.
    var serverVariables: [String: String] {
        javaFlags.isEmpty ? [:] : ["SERVER_JVMFLAGS": "", "JVMFLAGS": javaFlags]
    }

    /// Notes about options that have no effect, with the reason.
    var javaNotes: [String] {
        let names = ContainerEnvironment.javaNames.filter { values[$0] != nil }
        let environment = ServerEnvironment(javaFlags: javaFlags)
        return ServerConfiguration.parse("", file: "zoo.cfg", environment: environment).problems
            .filter { $0.file == "environment" }
            .map { "\(names.joined(separator: ", ")): \($0.message)" }
    }

    /// Removes settings that would override an option.
    ///
    /// The server prefers zoo.cfg to options. The removed settings are only defaults, or come from
    /// a spec.
    func makeWayForOptions(in settings: inout ContainerSettings) {
        let prefix = "-Dzookeeper."
        let options: [String] = javaFlags.split(whereSeparator: \.isWhitespace)
            .compactMap { ContainerServers.pair($0)?.key }
        let keys = options.compactMap { option -> String? in
            if option.hasPrefix(prefix) { return String(option.dropFirst(prefix.count)) }
            return option == "-Djute.maxbuffer" ? "jute.maxbuffer" : nil
        }
        settings.remove { keys.contains($0.key) && KnownKeys.isPassedOn($0.key) }
    }
}
