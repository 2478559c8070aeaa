// The launcher's side of a takeover: finds and replaces servers on this machine and on hosts that are
// reached by ssh.

internal import EnsemblePlan
package import Messages
package import ServerProbes
package import Specs

/// What a takeover has found at the address of a server.
package struct TakeoverFinding: Equatable, Sendable {
    /// Whether the server belongs to the wanted product, even if it does not answer yet.
    package var isDone: Bool
    /// What keeps the server running, such as "process 4711".
    package var account: String
    /// The other version of Aviary that an earlier takeover has started; nil if there is none.
    package var outdated: String?
    /// What the operator should know about this server.
    package var notes: [String]
}

/// The hosts of the servers that a takeover replaces.
package final class TakeoverHosts {
    private let settings: SSHSettings
    private let program: String
    private let image: String
    private let acceptsJobs: Bool
    private var services: [String: Service] = [:]

    /// An open connection to the service of a host.
    private final class Service {
        var connection: HostConnection
        init(_ connection: consuming HostConnection) { self.connection = connection }
    }

    /// Connects to no host yet.
    ///
    /// `program` is the path of this program, and `image` the container image of Aviary. With
    /// `acceptsJobs`, jobs are left alone of which it is not known whether they start an old server.
    package init(
        _ settings: SSHSettings, program: String, image: String, acceptsJobs: Bool = false
    ) {
        self.settings = settings
        self.program = program
        self.image = image
        self.acceptsJobs = acceptsJobs
    }

    /// Returns what will be done with the server at this address; throws if it cannot be replaced.
    package func look(
        at place: ServerPlace, on host: String, replacedBy product: ServerProduct
    ) throws(LauncherError) -> TakeoverFinding {
        // An earlier takeover may still be at work there.
        let command = acceptsJobs ? "takeover-look-accepting" : "takeover-look"
        let answer = try ask(command, place, host, product, seconds: 60)
        guard answer.words.count == 4 else {
            throw LauncherError("no answer that this version knows")
        }
        let notes = String(decoding: answer.payload, as: UTF8.self).split(separator: "\n")
        return TakeoverFinding(
            isDone: answer.words[1] == "done", account: answer.words[2],
            outdated: answer.words[1] == "outdated" ? answer.words[3] : nil,
            notes: notes.map(String.init))
    }

    /// Ends the server at this address, and starts one of `product` in its place.
    package func replace(
        _ place: ServerPlace, on host: String, by product: ServerProduct
    ) throws(LauncherError) {
        // A unit can give its server minutes to end.
        _ = try ask("takeover", place, host, product, seconds: 400)
    }

    /// Completes the replacement of the server at this address, if an earlier one was killed.
    package func settle(
        _ place: ServerPlace, on host: String, by product: ServerProduct
    ) throws(LauncherError) {
        _ = try ask("takeover-settle", place, host, product, seconds: 400)
    }

    /// Forgets how the old server at this address was started, if it is back.
    package func forget(_ place: ServerPlace, on host: String) throws(LauncherError) {
        _ = try ask("takeover-forget", place, host, .apache, seconds: 60)
    }

    private func ask(
        _ command: String, _ place: ServerPlace, _ host: String, _ product: ServerProduct,
        seconds: Double
    ) throws(LauncherError) -> HostMessage {
        let words = [command, place.host, String(place.port), "\(product)", image]
        let service = try service(of: host)
        let answer: HostMessage
        do {
            answer = try service.connection.ask(HostMessage(words: words), seconds: seconds)
        } catch {
            services[host] = nil
            throw error
        }
        guard answer.words.first == "ok" else {
            let isWrong = answer.words.dropFirst().first == "wrong"
            throw LauncherError(isWrong ? .wrong : .failed, answer.words.last ?? "no answer")
        }
        return answer
    }

    private func service(of host: String) throws(LauncherError) -> Service {
        if let known = services[host] { return known }
        let made: Service
        if MachineProbe.isHere(host) {
            made = Service(try HostConnection(here: program))
        } else {
            let copied = HostProgram(
                settings.binary ?? program, directory: settings.directory)
            made = Service(try HostConnection(host, settings, program: copied))
        }
        services[host] = made
        return made
    }
}
