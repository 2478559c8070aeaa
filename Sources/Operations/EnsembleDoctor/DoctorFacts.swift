package import AviaryRecords
internal import Certificates
internal import Ensembles
package import ServerHosts

/// The state of an ensemble.
package struct DoctorFacts: Equatable, Sendable {
    /// The name of the ensemble.
    package var ensemble: String
    /// The members that the spec describes.
    package var wanted: Membership
    /// The committed members; nil if no leader reports them.
    package var committed: Membership?
    /// The value of `aviary.ensemble`, by which the servers recognize each other; nil if there is
    /// none.
    package var identity: String?
    /// The servers of the launcher's record, ascending by id.
    package var servers: [ServerFacts]
    /// The file of the operator's credential; nil if there is none.
    package var credentialFile: String?
    /// Whether users other than the owner may read the file.
    package var isCredentialPublic = false
    /// How many files a server may open: the least of those that run, or what a new one would get.
    package var openFilesMax = 1 << 20
    /// The spec file of the ensemble, if it is still up to date; the doctor proposes to edit it.
    package var specOnRecord: String?
    /// Whether the launcher can add servers without a spec, because it knows where to run them.
    package var canGrow = true
    /// The spec file that the user has named; nil for an ensemble in the launcher's record.
    package var specFile: String?
    /// Whether the ensemble ever had a leader, so that a majority must have data.
    package var hasBegun = true
    /// The launcher's file with the identity.
    package var identityPath: String?
    /// Whether servers that cannot be asked decide if there is a quorum.
    package var isQuorumUnknown = false
    /// The members that only their own network knows, while another one serves at a published port.
    var outOfSight: [Int] = []
    /// The members that run, but whose client ports are unknown.
    var atUnknownPorts: [Int] = []
    /// Whether the members come from an address or a zoo.cfg, so that there is no spec to apply.
    var isOfAddress = false
    /// The members in `/zookeeper/config`, as clients read them.
    var advertised: Membership?
    /// Whether no server was started yet.
    package var isPlanned = false
    /// Why `up` would fail now, apart from ports that other programs use.
    package var obstacles: [String] = []
    /// Whether another tool starts the servers, so that only their answers are known.
    package var isExternal = false
    /// Whether the doctor runs in a pod of the ensemble.
    package var isInPod = false
    /// Whether an interrupted change can continue.
    package var isChangeInterrupted = false
    /// Whether a restore has given only some of the servers their new data.
    package var isRestoreInterrupted = false
    /// The options of a recovery that was interrupted after it had begun to replace data; nil if there
    /// is none.
    package var openRecovery: String?
    /// What is wrong with the backups; nil if one runs, or if it does not matter.
    package var backup: BackupFact?
    /// Whether the leader has an observer that is no member.
    package var hasUnknownObserver = false
    /// The servers in groups with equal trees, the largest first; empty if no two trees differ.
    package var treeGroups: [[Int]] = []
    /// The servers whose certificates other servers refuse.
    var refusals: [Int: PeerCertificates.Refusal] = [:]
    /// Whether the servers see each other at the addresses that this machine finds for them.
    var areAddressesKnown = true
    /// The servers whose client port other machines can reach.
    var reachedByClients: Set<Int> = []

    /// Creates the facts of an ensemble.
    package init(ensemble: String, wanted: Membership, servers: [ServerFacts]) {
        self.ensemble = ensemble
        self.wanted = wanted
        self.servers = servers
    }
}

extension ServerFacts {
    /// Takes over what the server reports about itself.
    mutating func adopt(_ seen: ServerStatus, lag: Int?) {
        (mode, hasAnswered) = (seen.mode, seen.hasAnswered)
        unknown = seen.isUnknown ? seen.failure : nil
        configurationVersion = seen.configurationVersion
        self.lag = lag
        earlyWarnings = seen.earlyWarnings
        incident = seen.incident
        hasOpenQuorumPorts = seen.hasOpenQuorumPorts
        (warnings, tellsHealth) = (seen.warnings, seen.tellsHealth)
        (isRootOpen, hasApplications) = (seen.isRootOpen, seen.hasApplications)
    }
}
