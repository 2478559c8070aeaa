import ArgumentParser
import Specs

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The verb `aviary kill ID…`.
struct KillCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kill", abstract: "Kill servers at once, like a crash (SIGKILL).")

    @OptionGroup var servers: ServerOptions

    func run() throws { try Program.run { try servers.send(SIGKILL, "killed", remedy: "start") } }
}
