import AviaryRecords
import Ensembles
import Messages
import ServerHosts
import Specs
import SystemCalls

/// The volume that all containers of a compose ensemble mount, at AVIARY_SHARED_DIR.
///
/// It has the administrator's password, and from the first `aviary scale` on the members. Then no
/// server with an empty volume founds a second ensemble.
struct SharedVolume {
    private let folder: String

    init?() {
        guard let folder = ProcessEnvironment["AVIARY_SHARED_DIR"], !folder.isEmpty else {
            return nil
        }
        self.folder = folder
    }

    /// The administrator's `user:password`.
    var authentication: String? { LauncherFile.firstLine(folder + "/credential") }

    /// Returns the variables of a server that starts; the first one makes the password.
    func variables() throws -> [String: String] {
        guard let lock = try? FileLock(folder + "/lock", seconds: .infinity) else {
            throw LauncherError(
                .wrong, "AVIARY_SHARED_DIR: \(folder) must be a volume that this user can write")
        }
        defer { lock.release() }
        let credential = authentication.map(OperatorCredential.init) ?? .random()
        if try LauncherFile.text(folder + "/credential") == nil {
            try LauncherFile.write(credential.authentication + "\n", to: folder + "/credential")
        }
        var variables = ["ZOO_CFG_DigestAuthenticationProvider_superDigest": credential.digest]
        if let members = try LauncherFile.text(folder + "/members") {
            variables["ZOO_SERVERS"] = members.split(separator: "\n").joined(separator: " ")
            variables["ZOO_CFG_db_autocreate"] = "false"
        }
        return variables
    }

    func record(_ spec: EnsembleSpec) throws {
        try LauncherFile.write(
            try spec.membership().lines.joined(separator: "\n") + "\n", to: folder + "/members")
    }
}
