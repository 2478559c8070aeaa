// The zoo.cfg of the observer that a backup runs.

package import AviaryRecords
import Configuration
package import ServerHosts
package import Specs

/// What an observer must know of an ensemble.
package struct ObservedEnsemble: Equatable, Sendable {
    /// The name for messages.
    package var name: String
    /// The members.
    package var members: Membership
    /// The keys of the servers' zoo.cfg.
    package var settings: [ConfigEntry]
    /// What the user can do if the observer finds no connection, after a message.
    package var advice = ""
    /// The identities that the ensemble had before it was recovered.
    package var formerIdentities: [String] = []
    /// What describes a container beside the servers, if only containers can reach them.
    package var container: NetworkContainer?

    /// Creates a description of an ensemble.
    package init(name: String, members: Membership, settings: [ConfigEntry]) {
        self.name = name
        self.members = members
        self.settings = settings
    }

    /// The identity that the launcher has given to the ensemble; nil for others.
    package var identity: String? { settings.last { $0.key == "aviary.ensemble" }?.value }

    var hasSecretFile: Bool { settings.contains { $0.key == SecretFile.key } }

    /// Keys that servers of one ensemble share.
    private static let shared: Set<String> = [
        "tickTime", "initLimit", "syncLimit", "cnxTimeout", "connectToLearnerMasterLimit",
        "jute.maxbuffer", "jute.maxbuffer.extrasize", "sslQuorum", "portUnification",
        "sslQuorumReloadCertFiles", "java.security.auth.login.config", "digest.enabled",
        "aviary.ensemble", "observerMasterPort", "snapshot.compression.method",
        "java.security.krb5.conf", SecretFile.key,
    ]

    private static func isShared(_ key: String) -> Bool {
        let name = key.hasPrefix("zookeeper.") ? String(key.dropFirst(10)) : key
        return shared.contains(name)
            || ["ssl.quorum.", "quorum.auth.", "multiAddress."].contains { name.hasPrefix($0) }
    }

    /// Starts the observer where it reaches the servers.
    func observer(of files: BackupFiles) -> any Observer {
        guard var container else { return ObserverRun(files.parts) }
        container.folder = files.path
        return ContainedObserver(files.parts, in: container)
    }

    /// Lets the observer run in a container beside this server, with the files that its settings name.
    package mutating func run(beside server: ServerFolder) throws {
        var container = NetworkContainer(beside: server)
        container.files = try MountedFiles.pathsWithKeytabs(
            settings.filter { ObservedEnsemble.isShared($0.key) })
        self.container = container
    }

    /// Returns the text of the observer's zoo.cfg.
    ///
    /// The members of the ensemble do not include the observer, so it must not take over their
    /// list: it would become a follower, and log what is not committed. The backup begins snapshots
    /// and deletes old files itself.
    package func configuration(data: String, membersIn file: String) -> String {
        var entries = settings.filter { ObservedEnsemble.isShared($0.key) }
        entries += [
            ("dataDir", data), ("dynamicConfigFile", file), ("reconfigEnabled", "false"),
            ("standaloneEnabled", "false"), ("db.autocreate", "false"),
            ("admin.enableServer", "false"), ("autopurge.purgeInterval", "0"),
            ("snapCount", "2147483647"), ("snapSizeLimitInKb", "-1"),
            ("txnLogSizeLimitInKb", String(ObservedEnsemble.logSizeMax >> 10)),
        ].map { ConfigEntry(key: $0.0, value: $0.1) }
        return entries.propertiesText
    }

    /// The size at which a new log file begins.
    static let logSizeMax = 64 << 20

    /// Returns the list of the members and the observer.
    ///
    /// Servers with lower ids never dial it, so its address has no meaning. No server listens at
    /// these ports.
    package func memberList(with id: ServerID) -> String {
        let own = "server.\(id)=127.0.0.1:1:2:observer"
        return (members.lines + [own]).sorted().map { $0 + "\n" }.joined()
    }

    /// Returns an id that no other server has, also no other backup of the same ensemble.
    ///
    /// Session ids begin with the lowest byte of a server's id, so that byte must differ, too.
    package func freeID(using random: inout some RandomNumberGenerator) -> ServerID {
        let taken = Set(members.members.map(\.id.lowestByte))
        while true {
            let id = ServerID(Int64.random(in: ServerID.numbersOfBackups, using: &random))
            if !taken.contains(id.lowestByte) { return id }
        }
    }
}
