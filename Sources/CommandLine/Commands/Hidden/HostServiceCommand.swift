import ArgumentParser
import ServerHosts
import Takeover

/// The subcommand `aviary host-service`: the remote end of a launcher's ssh connection.
struct HostServiceCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "host-service",
        abstract: "Carry out the requests of a launcher that connects over ssh.",
        shouldDisplay: false)

    func run() { HostService(other: TakeoverService.answer).run() }
}
