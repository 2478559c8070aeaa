// The launcher's side of a takeover with --services: a service on each host replaces its server.
// TakeoverService is the other side.

import AviaryRecords
import Messages
import Runtimes
import ServerHosts
import ServerProbes
import Specs

/// The hosts of the servers that a takeover replaces: this machine, and those that ssh reaches.
final class TakeoverHosts: ServerRestarter {
    private let product: ServerProduct
    private let options: EnsembleTakeover.Services
    private var services: [String: Service] = [:]

    /// An open connection to the service of a host.
    private final class Service {
        var connection: HostConnection
        init(_ connection: consuming HostConnection) { self.connection = connection }
    }

    /// Connects to no host yet.
    init(for product: ServerProduct, _ options: EnsembleTakeover.Services) {
        self.product = product
        self.options = options
    }

    /// Asks all hosts what will be done, and tells the roll which servers are left.
    ///
    /// - Returns: The lines for the operator, and why servers cannot be replaced.
    func survey(_ roll: ExternalRoll) throws -> (lines: [String], obstacle: LauncherError?) {
        var accounts: [String] = []
        var notes = ServerNotes()
        var problems: [LauncherError] = []
        let before = roll.left
        let question = options.acceptsJobs ? "takeover-look-accepting" : "takeover-look"
        for (member, place) in try servers(of: roll) {
            let id = member.id.number
            do throws(LauncherError) {
                // An earlier takeover may still be at work there.
                let answer = try ask(question, place, roll.host(of: member), seconds: 60)
                let words = answer.words
                guard words.count == 4 else {
                    throw LauncherError("no answer that this version knows")
                }
                roll.learn(
                    of: id, isDone: words[1] == "done",
                    outdated: words[1] == "outdated" ? words[3] : nil)
                guard roll.left.contains(id) else { continue }
                accounts.append("server \(id) at \(place.text): \(words[2])")
                let lines = String(decoding: answer.payload, as: UTF8.self).split(separator: "\n")
                notes.add(lines.map(String.init), about: id)
            } catch {
                // Another server already belongs to the product, whatever has started it.
                guard before.contains(id) else { continue }
                problems.append(
                    LauncherError(error.code, "server \(id) at \(place.text): \(error.description)")
                )
            }
        }
        let obstacle = LauncherError(
            problems.contains { $0.code == .wrong } ? .wrong : .failed,
            "\(problems.map(\.message).joined(separator: "\n"))\nNothing was changed" as Message)
        return (accounts + notes.lines, problems.isEmpty ? nil : obstacle)
    }

    /// Completes the replacements of an earlier takeover that was killed.
    func begin(_ roll: ExternalRoll) throws {
        for (member, place) in try servers(of: roll) {
            do { try ask("takeover-settle", place, roll.host(of: member), seconds: 400) } catch {
                // A server that answers needs nothing more, but its host can.
                guard error.code != .wrong else {
                    throw LauncherError(
                        "server \(member.id) at \(place.text): \(error). To go on: \(roll.resume)"
                            as Message)
                }
                guard place.hasServer else { throw failure(of: member, at: place, error, roll) }
            }
        }
    }

    func restart(_ turn: RollTurn) throws {
        turn.tick()
        // A unit can give its server minutes to end.
        do { try ask("takeover", turn.place, turn.roll.host(of: turn.member), seconds: 400) } catch
        {
            throw failure(of: turn.member, at: turn.place, error, turn.roll)
        }
        try turn.awaitRestart()
    }

    /// Lets the hosts forget how the old servers were started, if these are back.
    func finish(_ roll: ExternalRoll) {
        guard product == .apache else { return }
        for (member, place) in (try? servers(of: roll)) ?? [] {
            _ = try? ask("takeover-forget", place, roll.host(of: member), seconds: 60)
        }
    }

    private func servers(of roll: ExternalRoll) throws -> [(Member, ProbeAddress)] {
        try roll.spec.membership().members.map {
            ($0, roll.doors[$0.id.number] ?? ProbeAddress($0))
        }
    }

    private func failure(
        of member: Member, at place: ProbeAddress, _ error: LauncherError, _ roll: ExternalRoll
    ) -> LauncherError {
        LauncherError(
            """
            server \(member.id) at \(place.text) was not replaced: \(error). Nothing more is \
            replaced. To go on: \(roll.resume)
            """ as Message)
    }

    @discardableResult
    private func ask(
        _ command: String, _ place: ProbeAddress, _ host: String, seconds: Double
    ) throws(LauncherError) -> HostMessage {
        let words = [command, place.host, String(place.port), "\(product)", options.image]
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
            made = Service(try HostConnection(here: options.program))
        } else {
            var settings = SSHSettings()
            settings.options = options.sshOptions
            let copied = HostProgram(options.program, directory: settings.directory)
            made = Service(try HostConnection(host, settings, program: copied))
        }
        services[host] = made
        return made
    }
}
