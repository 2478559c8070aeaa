package import AviaryRecords
package import Configuration
package import EnsemblePlan
package import Messages
package import ServerProbes
package import Storage

/// The state of one directory.
package struct DirectoryFacts: Equatable, Sendable {
    /// The absolute path.
    package var path: String
    /// Whether the directory exists.
    package var exists = true
    /// Whether this user may write to the directory.
    package var isWritable = true
    /// The free space on its disk in bytes; nil if unknown.
    package var freeBytes: Int64?
    /// The time to sync a page in this directory, in milliseconds: the median of a few syncs; nil
    /// if it was not measured.
    package var syncMilliseconds: Double?
    /// The owner of the data in this directory; nil if it was not checked.
    package var identity: IdentityCheck.Place?
    /// Whether the file that names the owner cannot be read.
    package var isIdentityDamaged = false

    /// Creates the facts of a healthy directory.
    package init(_ path: String) { self.path = path }
}

/// The content of the `myid` file.
package enum MyIDFact: Equatable, Sendable {
    case missing
    /// The first line is not a number.
    case unreadable(String)
    case id(Int)
}

/// The result of reading a clock.
package struct ClockFact: Equatable, Sendable {
    /// Seconds by which the clock is ahead of this machine's; negative if it is behind.
    package var ahead: Double
    /// The possible error in seconds: half the time that the question took.
    package var doubt: Double
    package init(ahead: Double, doubt: Double) {
        self.ahead = ahead
        self.doubt = doubt
    }

    /// Compares the time that a clock has shown with this machine's time before and after the
    /// question.
    package init(_ shown: Double, from asked: Double, to answered: Double) {
        self.init(ahead: shown - (asked + answered) / 2, doubt: (answered - asked) / 2)
    }
}

/// A server of another ensemble that listens at a port.
package struct PortHolder: Equatable, Sendable {
    package let name: String
    /// The command that stops it.
    package let remedy: Remedy

    package init(server: Int, of ensemble: String) {
        name = "server \(server) of \(ensemble)"
        remedy = Remedy(.down, ["--ensemble", ensemble])
    }
}

/// The state of one server: its process, its files, and its host.
package struct ServerFacts: Equatable, Sendable {
    /// A port that another program listens on.
    package struct TakenPort: Equatable, Sendable {
        /// The kind of port: client, quorum or election.
        package var name: String
        /// The port number.
        package var port: Int
        /// The server of another ensemble that uses the port; nil if there is none.
        package var holder: PortHolder?
        package init(name: String, port: Int, holder: PortHolder? = nil) {
            self.name = name
            self.port = port
            self.holder = holder
        }
    }
    package var id: Int
    /// The folder of the server, which contains zoo.cfg.
    package var directory: String
    /// The host on which the server must run.
    package var host = "localhost"
    /// The host in the list of members, if `host` is an address for clients, such as a port map's.
    package var memberHost: String?
    /// The client port.
    package var port = 0

    /// The reason why the host or the container engine does not answer; nil if it answers.
    package var unreachable: String?
    /// Why the server cannot be asked, although it may serve other clients.
    package var unknown: ProbeFailure?
    /// Whether the process runs.
    package var isRunning = true
    /// Whether a signal has paused the process.
    package var isPaused = false
    /// The seconds since the start of its process.
    package var age = Double.infinity
    /// Whether an operator stopped the server on purpose.
    package var isStoppedOnPurpose = false
    /// The log line that says why the last start failed; nil if it did not fail.
    package var failure: String?
    /// What is wrong in the data of a server that does not run; nil if it can start from its data, or
    /// if that is unknown.
    package var damage: String?
    /// The binary that the server is started from; nil for the launcher's own.
    package var binary: String?
    /// leader, follower, observer or standalone; nil if the server does not serve clients.
    package var mode: String?
    /// The number of transactions that the server is behind the leader.
    package var lag: Int?
    /// The number of early warnings in the server's log that still hold, by kind.
    package var earlyWarnings: [String: Int] = [:]
    package var isRootOpen = false
    package var hasOpenQuorumPorts: Bool?
    /// Whether it has answered at all, if only that it does not serve.
    package var hasAnswered = false
    package var hasApplications = false
    /// Whether it watches its own disk, process and links.
    package var tellsHealth = true
    /// Its last fault within a minute, which may be over.
    package var incident: String?
    /// The warnings with their znode or file.
    package var warnings: [ServerWarning] = []
    /// The version of the configuration that the server uses, in hexadecimal.
    package var configurationVersion: String?
    /// Changed settings that the server learns only by a restart.
    package var pending: [SettingChange] = []
    /// The clock of the server's host; nil if it is this machine's clock, or if it could not be
    /// read.
    package var clock: ClockFact?

    /// Whether zoo.cfg exists.
    package var hasConfiguration = true
    /// The keys of zoo.cfg whose values differ from the spec.
    package var editedKeys: [String] = []
    /// The problems in zoo.cfg.
    package var problems: [ConfigurationProblem] = []
    /// The settings in zoo.cfg.
    package var settings = ServerConfiguration()
    /// The members in the server's own files; nil if they cannot be read.
    package var members: Membership?
    /// The file that contains the members.
    package var membersFile: String?
    /// The content of the `myid` file.
    package var myID: MyIDFact
    /// The directory with snapshots, epochs and `myid`.
    package var data: DirectoryFacts
    /// The directory with the transaction log.
    package var logs: DirectoryFacts
    /// Whether there is a snapshot.
    package var hasSnapshot = true
    /// Whether there is a log.
    package var hasLog = true
    /// The accepted epoch on disk, which the server has promised to join; nil if there is none.
    package var acceptedEpoch: Int?
    /// The current epoch on disk; nil if there is none.
    package var currentEpoch: Int?

    /// Whether the host is another machine, although this machine would start the server.
    package var isOnOtherHost = false
    /// The addresses to which the host name resolves here; nil if it does not resolve.
    ///
    /// The list is empty if an answer of this machine means nothing: names of containers are known
    /// only in their own network, and other hosts have other tables.
    package var addresses: [String]? = []
    /// Ports that other programs use.
    package var takenPorts: [TakenPort] = []

    /// Creates the facts of a healthy server.
    package init(id: Int, directory: String) {
        self.id = id
        self.directory = directory
        self.myID = .id(id)
        self.data = DirectoryFacts(directory + "/data")
        self.logs = self.data
    }

    /// Whether the server has nothing that it could start from.
    package var hasLostData: Bool { !hasSnapshot && !hasLog || damage != nil }

    /// Whether the data directory names this server as its owner.
    package var hasOwnData: Bool {
        data.identity?.identity.map { $0.server == ServerID(Int64(id)) } ?? false
    }
}
