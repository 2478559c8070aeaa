// Builds containers for the tests: an environment, a host name, and files.

import Testing

@testable import ContainerImage

/// Returns the situation of a container.
func situation(
    _ variables: [String: String] = [:], words: [String] = [], host: String = "3f2a9c1b77de",
    files: [String: String] = [:], folders: [String] = []
) -> ContainerSituation {
    ContainerSituation(
        variables: variables, arguments: words, hostName: host, read: { files[$0] },
        list: { folder in
            let below = files.keys.filter { $0.hasPrefix(folder + "/") }
            let names = Set(
                below.map { String($0.dropFirst(folder.count + 1).prefix { $0 != "/" }) }
            ).sorted()
            return names.isEmpty && !folders.contains(folder) ? nil : names
        })
}

/// Returns the plan for a valid container.
func plan(
    _ variables: [String: String] = [:], words: [String] = [], host: String = "3f2a9c1b77de",
    files: [String: String] = [:], folders: [String] = []
) throws -> ContainerPlan {
    try ContainerPlanner.plan(
        situation(variables, words: words, host: host, files: files, folders: folders),
        subcommands: ["cli", "status"])
}

/// Returns the messages for an invalid container.
func complaints(
    _ variables: [String: String] = [:], words: [String] = [], host: String = "3f2a9c1b77de",
    files: [String: String] = [:]
) -> String {
    do throws(ContainerProblems) {
        _ = try ContainerPlanner.plan(
            situation(variables, words: words, host: host, files: files))
        return ""
    } catch {
        return error.messages.map(\.plainText).joined(separator: "\n")
    }
}

extension ContainerPlan {
    /// The lines of the planned zoo.cfg, without the mark.
    var lines: [String] {
        let text = files.first { $0.path.hasSuffix("/zoo.cfg") }?.text ?? ""
        return text.split(separator: "\n").dropFirst().map(String.init)
    }

    /// The text of the planned `myid`.
    var identity: String? { files.first { $0.path.hasSuffix("/myid") }?.text }

    /// Returns the last value of a key.
    func value(_ key: String) -> String? {
        lines.last { $0.hasPrefix(key + "=") }.map { String($0.dropFirst(key.count + 1)) }
    }

    /// The lines that list servers.
    var members: [String] { lines.filter { $0.hasPrefix("server.") } }
}

/// Three servers, as the official image's documentation lists them.
let officialServers =
    "server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181"
