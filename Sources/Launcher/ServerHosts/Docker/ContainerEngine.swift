internal import Synchronization
import SystemCalls

/// The properties of this machine's container engine that decide how to start a container.
package struct ContainerEngine: Equatable {
    /// Whether the engine runs without root.
    ///
    /// Root in its containers is then the current user, and any other user owns nothing here.
    var isRootless = false
    /// Whether containers have other user ids than this machine, unless they ask for the same ones.
    var remapsUsers = false
    /// Whether SELinux keeps containers from files without a label for them.
    var hasSELinux = false

    /// Reads the answers to `docker info`: Docker's security options, else Podman's equivalents.
    init(docker options: String, podman: String = "") {
        isRootless = options.contains("name=rootless") || podman.hasPrefix("true")
        remapsUsers = options.contains("name=userns")
        hasSELinux = options.contains("name=selinux") || podman.hasSuffix("true")
    }

    /// The options of `docker run` that let the server use its folders.
    package var userOptions: [String] {
        var words = ["--user", isRootless ? "0:0" : "\(OwnProcess.user):\(OwnProcess.group)"]
        if remapsUsers, !isRootless { words += ["--userns", "host"] }
        // Labels would change the user's own folders, where another program may need other labels.
        if hasSELinux { words += ["--security-opt", "label=disable"] }
        return words
    }

    private static let known = Mutex<ContainerEngine?>(nil)

    /// The engine of this machine.
    ///
    /// It is asked only once.
    package static var current: ContainerEngine {
        known.withLock { known in
            if let engine = known { return engine }
            let options = Command.run(["docker", "info", "--format", "{{.SecurityOptions}}"])
            var podman = ""
            if options.code != 0 {
                let form = "{{.Host.Security.Rootless}} {{.Host.Security.SELinuxEnabled}}"
                podman = Command.run(["docker", "info", "--format", form]).output
            }
            let engine = ContainerEngine(
                docker: options.code == 0 ? options.output : "",
                podman: podman.split(separator: "\n").first.map(String.init) ?? "")
            // If the engine did not answer, ask it again next time.
            if options.code == 0 || !podman.isEmpty { known = engine }
            return engine
        }
    }
}
