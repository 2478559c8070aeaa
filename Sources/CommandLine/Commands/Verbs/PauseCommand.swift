import ArgumentParser
import Specs

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The verb `aviary pause ID…`.
struct PauseCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause", abstract: "Freeze servers, like a stalled machine (SIGSTOP).")

    @OptionGroup var servers: ServerOptions

    func run() throws { try Program.run { try servers.send(SIGSTOP, "paused", remedy: "resume") } }
}
