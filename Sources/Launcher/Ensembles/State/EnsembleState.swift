package import EnsemblePlan
import Formats
package import Messages
package import Specs

/// All that the launcher remembers about one ensemble; `StateFile` says how each field is saved.
package struct EnsembleState: Equatable, Sendable {
    /// What a person has done to a server, so that a supervisor leaves it alone.
    package enum Hold: String, Sendable { case stopped, paused }

    /// A recovery that has begun to give the servers a new identity.
    package struct Recovery: Equatable, Sendable {
        package let identity: String
        /// One line for the next attempt; nil if an earlier release has begun it.
        package let note: String?
    }

    package let folder: EnsembleFolder
    /// The running spec with its ports; nil if there is no ensemble.
    package var spec: EnsembleSpec?
    /// The desired spec of a change that is not complete.
    package var wanted: EnsembleSpec?
    /// The name by which the servers recognize each other and their data; nil if they are older than that.
    package var identity: String?
    /// The identities from before recoveries, which older backups have.
    package var formerIdentities: [String] = []
    /// Whether the ensemble has had a leader, so that no server may begin a new history.
    package var hasBegun = false
    /// Nil if the members cannot be changed.
    package var credential: OperatorCredential?
    /// The secret by which the servers know each other, or `off`; nil in a folder of release 0.4.
    package var secret: String?
    package var authority: AuthorityRecord?
    var certificates: [IssuedCertificate] = []
    package var holds: [Int: Hold] = [:]
    package var repairs = RepairLedger()
    /// The servers that have left, as they were then.
    var former: [ServerSpec] = []
    /// The names of their folders: each has the id, and the version of the members without it.
    var removed: [String] = []
    /// The former servers that must still be stopped, because their hosts were away.
    package var leftovers: Set<Int> = []
    package var recovery: Recovery?
    /// The servers that attempts of a recovery have begun to prepare.
    package var successors: [ServerSpec] = []
    /// A restore that has begun to replace the data of the servers.
    var restore: RestoreSteps.Mark?
    /// Whether new histories lie beside those of the servers; the next start deletes them.
    package var hasCopies = false
    package var backupSite: BackupSite?

    // MARK: What each machine keeps for itself

    /// The spec file that `up` or `apply` has used last.
    package var specFile: String?
    /// The folders of the backups that were begun here, the last one at the end.
    package var backups: [String] = []
    var recoveryKey: RecoveryKey?
    /// The text of the sealed record that this folder has seen last.
    var record: String?

    package var name: String { folder.name }
    /// The running spec, and then the desired one.
    var specs: [EnsembleSpec] { [spec, wanted].compactMap(\.self) }
    package var hasOpenRestore: Bool { restore != nil }

    package func requireSpec() throws(LauncherError) -> EnsembleSpec {
        guard let spec else { throw folder.removal }
        return spec
    }

    /// The desired spec as the goal of a repair, which is the same on every machine.
    package var openGoal: String? { wanted.map(Self.goal) }

    package static func goal(_ spec: EnsembleSpec) -> String {
        EnsembleRecord.text(EnsembleRecord.text(of: spec), login: [])
    }

    /// Takes the spec with which servers start; an interrupted change keeps its TLS and its supervision.
    package mutating func begin(_ new: EnsembleSpec, startsAll: Bool) {
        if spec?.supervised(like: new) != spec { wanted = wanted?.supervised(like: new) }
        if spec?.tls != new.tls { wanted = wanted?.adoptingSettings(of: new) }
        spec = new
        guard startsAll else { return }
        ensureSecret()
        credential = credential ?? .random()
        identity = identity ?? randomIdentity()
    }

    /// Ends the open change with this spec.
    package mutating func finishChange(with reached: EnsembleSpec) {
        spec = reached
        wanted = nil
    }

    /// Lets the supervisor give up its open repair after the present step, and begin no other one.
    package mutating func interruptRepair() {
        guard wanted != nil, repairs.goal == openGoal else { return }
        repairs.failure = repairs.failure ?? "a command has interrupted the last one"
    }

    // MARK: Identities

    /// The former identities, and then the present one.
    package var identities: [String] { formerIdentities + [identity].compactMap(\.self) }

    /// Returns the ensemble's name with 64 random bits.
    func randomIdentity() -> String {
        "\(name).\(String(UInt64.random(in: 1 << 60 ... .max), radix: 16))"
    }

    /// Chooses the identity after a recovery; a repeated attempt gets the same.
    package mutating func beginRecovery(noting note: String) {
        recovery = Recovery(identity: recovery?.identity ?? randomIdentity(), note: note)
    }

    /// Takes that identity, so that servers with the former one cannot join.
    package mutating func finishRecovery() {
        hasBegun = true
        guard let next = recovery.take()?.identity else { return }
        formerIdentities = identities
        identity = next
    }

    /// The options of an interrupted recovery, to be typed again; empty if an earlier release has begun it.
    package var openRecovery: String? {
        recovery.map { JSONValue(parsing: $0.note ?? "")?["options"]?.string ?? "" }
    }

    /// Throws if a recovery was interrupted: some servers have the new identity, so none can start.
    package func requireRecovered() throws(LauncherError) {
        guard let options = openRecovery else { return }
        throw LauncherError(
            "a recovery of \(name) was interrupted. Type the same again: "
                ++ "\(run: .recover, "--ensemble", name, options)")
    }
}
