package import Messages

/// The folder of one ensemble on this machine; `$AVIARY_HOME/<ensemble>/<id>/` belongs to one server.
package struct EnsembleFolder: Hashable, Sendable {
    /// The name of the ensemble.
    package let name: String
    /// The absolute path of the folder of all ensembles.
    package let home: String

    package init(_ name: String, home: String) {
        self.name = name
        self.home = home
    }

    package var path: String { "\(home)/\(name)" }
    /// The folder with the certificate by which backups follow the servers.
    package var backupTLSPath: String { path + "/tls/backup" }
    package var backupReportPath: String { path + "/backup.json" }
    package var backupLockPath: String { path + "/backup.lock" }
    package var backupLogPath: String { path + "/backup.log" }
    /// Exists from `attach` until the operator starts a supervisor on this machine.
    package var attachedPath: String { path + "/attached" }
    /// The last `add` or `roll` of this machine, and its goal.
    package var actionPath: String { path + "/action" }
    // Messages name these files of the store.
    package var identityPath: String { path + "/identity" }
    package var credentialPath: String { path + "/operator" }
    package var secretPath: String { path + "/secret/servers" }
    package var authorityPath: String { path + "/tls/ca.json" }
    package var recoveryKeyPath: String { path + "/recovery-key" }
    package var removedPath: String { path + "/removed" }

    /// The options by which another process finds this ensemble.
    package var options: [String] { ["--ensemble", name, "--dir", home.isEmpty ? "/" : home] }

    package var store: StateStore { .of(self) }

    /// The state that the store has at this moment.
    package var state: EnsembleState { get throws { try store.read() } }

    /// The error for a folder that was deleted.
    package var removal: LauncherError {
        LauncherError(
            .unreachable,
            "ensemble \(name) was removed by another command: \(path) does not have it "
                ++ "any more. To start a new one: '\(run: .up, "--ensemble", name)'")
    }
}
