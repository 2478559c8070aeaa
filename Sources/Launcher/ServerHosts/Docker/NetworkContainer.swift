// A program beside the servers of an ensemble in containers. Only their own network knows their names,
// and most of their ports are not published.

package import Messages
import Specs

/// A container in the network of an ensemble, in which a command runs a part of its work.
///
/// It sees the named files at the paths that they have here, and belongs to the user of this program.
package struct NetworkContainer: Equatable, Sendable {
    private let network: String
    private let image: String
    private let ensemblePath: String
    /// Files that the program reads.
    package var files: [String] = []
    /// The folder that the program may change; nil for none.
    package var folder: String?

    /// Describes a container beside this server.
    package init(beside server: ServerFolder) {
        network = server.networkName
        image = server.server.binary ?? server.spec.image ?? "aviary"
        ensemblePath = server.ensemblePath
    }

    /// Starts `aviary` with these arguments.
    ///
    /// The container ends when its program does, and nothing of it stays.
    package func start(_ arguments: [String]) throws(LauncherError) -> ContainedProgram {
        // The servers can start later.
        try DockerHost.makeNetwork(network, of: ensemblePath)
        let words = words(arguments, ContainerEngine.current.userOptions)
        guard let program = ContainedProgram(words) else {
            throw LauncherError("docker cannot be started. 'docker info' shows whether it works")
        }
        return program
    }

    /// Returns the command that starts the container.
    func words(_ arguments: [String], _ userOptions: [String]) -> [String] {
        let number = String(UInt32.random(in: .min ... .max), radix: 16)
        var words = [
            "docker", "run", "--rm", "--interactive", "--name", "\(network)-helper-\(number)",
            "--network", network, "--label", "aviary.helper=\(ensemblePath)", "--read-only",
            "--cap-drop", "ALL", "--security-opt", "no-new-privileges", "--no-healthcheck",
            // The engine would keep all output in a file of its own.
            "--log-driver", "none",
        ]
        words += userOptions
        for path in files { words += ["--mount", DockerHost.mount(path)] }
        if let folder { words += ["--mount", DockerHost.mount(folder, isReadOnly: false)] }
        return words + ["--entrypoint", "aviary", image] + arguments
    }

    /// Removes the network if no container uses it.
    ///
    /// `aviary down` could not, while this one ran. Call it only while no server can start.
    package func removeNetwork() { _ = Command.run(["docker", "network", "rm", network]) }
}
