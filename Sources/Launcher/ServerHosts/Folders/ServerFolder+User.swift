// The launcher's side of `ServiceUser`.
import Specs
import Storage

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

    /// Whether the server certainly works without root; files that a spec names may be root's alone.
    package var fitsServiceUser: Bool {
        let ports =
            server.ports.published.map(\.port) + [
                server.ports.quorum, server.ports.election, server.ports.admin ?? .max,
            ]
        return ports.allSatisfy { $0 > 1023 }
            && !(spec.config + server.config).contains { $0.value.hasPrefix("/") }
            && (spec.tlsStage == .off || spec.hasOwnCA)
            && (try? (host as? SSHHost)?.ask(["fitsuser"] + ownDirectories))?.words == ["1"]
    }

    package var hasStartedAsServiceUser: Bool {
        (try? LauncherFile.text(stampPath, in: fileSystem))?.contains(Self.userStamp) ?? false
    }

    /// Gives the directories to the user that will run the server.
    func setOwner() throws(StorageError) {
        guard let remote = host as? SSHHost, spec.serviceUser != nil || hasStartedAsServiceUser
        else { return }
        _ = try remote.ask([spec.serviceUser == true ? "touser" : "toroot"] + ownDirectories)
    }
}
