import Formats
internal import ServerHosts
internal import ServerProbes
import Specs

/// Asks the servers of an ensemble at their admin ports, as their administrator.
///
/// An admin port can be taken by another program, so a server must show first that it is the right one.
/// Only then does it get the password.
struct UsageProbe {
    private struct Asked {
        let folder: ServerFolder
        var place: ProbeAddress?
        /// The reason why the server does not answer; nil if it does.
        var problem: String?
    }

    private var servers: [Asked]
    private let authentication: String?
    /// Whether another tool has started the servers.
    private let isElsewhere: Bool

    init(_ folders: [ServerFolder], authentication: String?, isElsewhere: Bool) {
        self.authentication = authentication
        self.isElsewhere = isElsewhere
        if !isElsewhere { folders.connect() }
        let told = isElsewhere ? UsageProbe.adminPorts(of: folders) : folders.map { _ in nil }
        servers = zip(folders, told).map { folder, told in
            let place = (told ?? folder.server.ports.admin).map {
                ProbeAddress(
                    host: folder.clientHost, port: $0, security: folder.clientPlace.security)
            }
            return Asked(
                folder: folder, place: place,
                problem: told == nil ? UsageProbe.obstacle(folder, isElsewhere: isElsewhere) : nil)
        }
        for (index, answer) in ask("configuration", as: nil) where !isOwn(answer, index) {
            let port = servers[index].place?.text ?? ""
            servers[index].problem = "another program answers at its admin port, \(port)"
        }
    }

    /// Returns the admin ports that the servers themselves tell their clients; nil for one that does not.
    ///
    /// A spec for servers that another tool has started seldom names them.
    private static func adminPorts(of folders: [ServerFolder]) -> [Int?] {
        ProbeAddress.ask(
            "mntr",
            folders.map(\.clientPlace)
        ).map { ServerFigures($0).count("zk_admin_port") }
    }

    /// The servers that do not answer, with the reason.
    var silent: [EnsembleUsage.Silence] {
        servers.compactMap { asked in
            asked.problem.map {
                EnsembleUsage.Silence(server: asked.folder.server.id, reason: $0)
            }
        }
    }

    /// Returns why a server need not be asked; nil if it may answer.
    private static func obstacle(_ folder: ServerFolder, isElsewhere: Bool) -> String? {
        guard folder.server.ports.admin != nil else {
            return "it has no admin port (admin.enableServer=false)"
        }
        guard !isElsewhere else { return nil }
        return folder.host.problem ?? (ServerProcess(folder).pid == nil ? "it does not run" : nil)
    }

    /// Whether an answer to the command `configuration` comes from this server.
    private func isOwn(_ answer: JSONValue, _ index: Int) -> Bool {
        let folder = servers[index].folder
        if isElsewhere {
            return ["client_port", "secure_client_port"].contains {
                answer[$0]?.integer == folder.server.ports.client
            }
        }
        let directory = answer["data_dir"]?.string ?? ""
        return folder.isDataDirectory(shownIn: "dataDir=\(directory)") ?? false
    }

    /// Asks all servers that answer for one command.
    mutating func ask(_ command: String) -> [JSONValue] {
        ask(command, as: authentication).map(\.answer)
    }

    private mutating func ask(
        _ command: String, as authentication: String?
    ) -> [(index: Int, answer: JSONValue)] {
        let asked = servers.indices.filter { servers[$0].problem == nil }
        return zip(asked, answers(to: command, of: asked, authentication)).compactMap {
            index, answer in
            let port = servers[index].place?.text ?? ""
            guard let answer else {
                servers[index].problem = "it gives no answer at its admin port, \(port)"
                return nil
            }
            guard let error = answer["error"]?.string else { return (index, answer) }
            servers[index].problem =
                error.hasPrefix("Unknown command")
                ? "it is Apache ZooKeeper or an earlier release of Aviary, which do not tell this"
                : error
            return nil
        }
    }

    /// Asks servers in containers and on other hosts through docker and ssh, and the others directly.
    ///
    /// Through ssh the password is encrypted. Some hosts do not allow this way, and are asked directly.
    private func answers(
        to command: String, of asked: [Int], _ authentication: String?
    ) -> [JSONValue?] {
        var answers: [JSONValue?] =
            isElsewhere
            ? asked.map { _ in nil }
            : AdminLine.ask(
                command, asked.map { servers[$0].folder }, authentication: authentication)
        let left = asked.indices.filter { index in
            let folder = servers[asked[index]].folder
            // The host name of a container leads nowhere here. With TLS, no password goes in plain text.
            return answers[index] == nil
                && (isElsewhere || folder.spec.runtime != .docker && !folder.needsAdminTLS)
        }
        let places = left.compactMap { servers[asked[$0]].place }
        for (place, answer) in zip(
            left, Probe.command(command, places, authentication: authentication))
        {
            answers[place] = answer
        }
        return answers
    }
}
