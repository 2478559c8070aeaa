// The launcher's side of `ServiceUser`.
import Specs
package import Storage

extension ServerFolder {
    static let userStamp = "serviceUser=true\n"

    /// What starts a server at the boot of its host.
    package enum Boot: String {
        case systemd
        /// The host has systemd, but the login may not install a unit.
        case needsRoot
    }

    /// Nil without systemd, or without an answer.
    package var boot: Boot? {
        (try? (host as? SSHHost)?.ask(["boot"]))?.words.first.flatMap(Boot.init)
    }

    private var ownDirectories: [String] {
        [path, server.dataDir, server.dataLogDir].compactMap { $0 }.map {
            "/" + $0.split(separator: "/").joined(separator: "/")
        }
    }

    /// Why the server cannot run as the user; nil if it can, or if its host does not answer.
    package var userObstacle: String? {
        let ports =
            server.ports.published.map(\.port) + [
                server.ports.quorum, server.ports.election, server.ports.admin ?? .max,
            ]
        if let port = ports.first(where: { $0 < 1024 }) { return "only root can open port \(port)" }
        return (try? (host as? SSHHost)?.ask(["fitsuser"] + ownDirectories))?.words.first
    }

    /// Whether the spec names files, which may be root's alone.
    package var namesFiles: Bool {
        (spec.config + server.config).contains { $0.value.hasPrefix("/") }
            || spec.tlsStage != .off && !spec.hasOwnCA
    }

    /// Whether the server certainly works without root.
    package var fitsServiceUser: Bool { boot == .systemd && !namesFiles && userObstacle == nil }

    package var hasStartedAsServiceUser: Bool {
        (try? LauncherFile.text(stampPath, in: fileSystem))?.contains(Self.userStamp) ?? false
    }

    /// Gives the directories of a stopped server to the user that will run it.
    package func setOwner() throws(StorageError) {
        // The program of 0.1.0 knows none of these questions.
        guard let remote = host as? SSHHost, spec.serviceUser == true || boot == .systemd else {
            return
        }
        _ = try remote.ask([spec.serviceUser == true ? "touser" : "toroot"] + ownDirectories)
    }
}
