// The state of servers, from their answers and from their processes.

internal import AviaryRecords
internal import Configuration
package import ServerHosts
package import ServerProbes
import Specs
import Storage

/// The state of one server at a moment.
package struct ServerStatus: Sendable {
    package let id: Int
    /// Whether the spec makes the server an observer.
    package let isObserver: Bool
    /// The group in a hierarchical quorum.
    package let group: Int?
    /// The weight of the server's vote.
    package let weight: Int
    /// The address for clients.
    package let clientAddress: String
    /// The id of the process; nil if the server does not run on this machine.
    package let pid: Int32?
    /// The resources that the process has used.
    package var usage: ProcessUsage?
    /// leader, follower, observer, standalone or read-only; nil if the server serves no clients.
    package var mode: String?
    /// The last zxid, in the format of `srvr`: `0x100000003`.
    package var zxid: String?
    /// The last zxid as a value.
    private var transaction: Zxid?
    /// The accepted epoch, or else the epoch of the last transaction.
    package var epoch: Int?
    /// The number of client connections.
    package var sessions: Int?
    /// The least, mean and greatest latency, in milliseconds.
    package var latency: String?
    /// The number of requests since the server has started.
    package var requests: Int?
    /// The number of requests that are not answered yet.
    package var outstanding: Int?
    /// The number of slow requests since the server has started; nil if it does not tell it.
    package var slowRequests: Int?
    /// How many files the server may open; nil if it does not tell.
    package var openFilesMax: Int?
    /// Their milliseconds by what they have waited for; empty if the server does not tell them.
    package var slowTimes: [String: Int] = [:]
    /// The number of early warnings by kind; empty if there is none.
    package var earlyWarnings: [String: Int] = [:]
    /// Whether the server has TLS or logins, but every client may change `/`.
    package var isRootOpen = false
    /// Whether any program can act as a server at this one; nil if it does not tell.
    package var hasOpenQuorumPorts: Bool?
    /// Whether the server serves only the applications that its data names.
    package var hasApplications = false
    /// The sentences of these warnings, as far as the server tells them.
    package var warnings: [ServerWarning] = []
    /// Whether the server watches its own disk, process and links.
    package private(set) var tellsHealth = false
    /// Its last fault within a minute, which may be over.
    package private(set) var incident: String?
    /// What it has found there, and why it does not serve.
    package var symptoms: [String] { warnings.filter { $0.kind == .health }.map(\.text) }
    /// The digest of the server's tree at its last zxid.
    private(set) var digests = TreeDigests()
    /// Learners only: the digest of the leader's tree at that zxid.
    private(set) var leaderDigests = TreeDigests()
    /// The host and the port for clients.
    let address: ProbeAddress
    /// Leader only: the number of learners that are up to date.
    var syncedCount: Int?
    /// Leader only: the number of observers that are up to date.
    private(set) var observerCount: Int?
    /// The version of the server's configuration, in hexadecimal.
    package var configurationVersion: String?
    /// The members that the server reports; nil if it reports none.
    var membership: Membership?
    /// Whether an operator stopped the server on purpose, so that it must stay stopped.
    let isStoppedOnPurpose: Bool
    /// Whether the server is joining the ensemble.
    let isJoining: Bool

    /// Whether aviary has not started the server, so that nothing is known about its process.
    let isElsewhere: Bool
    /// The state of a server about which nothing is known.
    static let silence = "no answer"
    /// Whether anything answers at the client address.
    package private(set) var hasAnswered = false
    /// Why the server has not answered; nil if it has, or if it certainly does not run.
    package private(set) var failure: ProbeFailure?

    /// Why its client port has not answered, if its AdminServer has.
    private(set) var clientPortFailure: ProbeFailure?
    /// Whether it runs, but has another client port than the guessed one.
    package private(set) var isAtUnknownPort = false

    /// Whether the server may serve other clients, although it does not answer this command.
    package var isUnknown: Bool {
        switch failure?.kind {
        case .refused, .unreachable: true
        case .silent: isElsewhere || problem != nil
        case .down, .foreign, nil: false
        }
    }

    /// The reason why the server's host cannot be reached; nil if it can.
    var problem: String?

    /// Whether the process certainly does not run.
    var hasStopped: Bool { !isElsewhere && pid == nil && problem == nil }

    /// Whether the process runs, and is not paused.
    package var isAwake: Bool { pid != nil && usage?.isPaused != true }

    /// The state in one or two words.
    package var state: String {
        if let mode { return mode }
        if isAtUnknownPort { return "unknown" }
        if isElsewhere { return hasAnswered ? "not serving" : ServerStatus.silence }
        if problem != nil { return "unreachable" }
        if pid == nil { return isStoppedOnPurpose ? "stopped" : "dead" }
        if isUnknown { return ServerStatus.silence }
        return usage?.isPaused ?? false ? "paused" : "not serving"
    }

    /// Returns the role in the committed configuration, or in the spec while that configuration is
    /// unknown.
    func role(in committed: Membership?) -> String {
        guard let committed else { return isObserver ? "observer" : "participant" }
        guard let member = committed.member(ServerID(Int64(id))) else {
            return isJoining ? "joining" : "no member"
        }
        return member.role == .observer ? "observer" : "participant"
    }

    /// Asks all servers at the same time; `isElsewhere` means that another tool has started them.
    package static func ask(_ folders: [ServerFolder], isElsewhere: Bool = false) -> [ServerStatus]
    {
        var all = folders.map { ServerStatus($0, isElsewhere: isElsewhere) }
        let answers = ServerAnswer.ask(
            folders.indices.map { index in
                let place = folders[index].clientPlace
                return isElsewhere
                    ? AskedServer(place: place)
                    : AskedServer(place: place, files: folders[index], pid: all[index].pid)
            }, mayWantTLS: isElsewhere)
        for (index, answer) in answers.enumerated() {
            let (server, spec) = (folders[index].server, folders[index].spec)
            let isShared = isElsewhere && spec.sharesClientAddress(server)
            let other = isElsewhere ? answer.memberID.flatMap { $0 == server.id ? nil : $0 } : nil
            if isShared, answer.memberID != server.id {
                all[index].lookForProcess(of: server, isShared: true)
                continue
            }
            if let other {
                all[index].failure = ProbeFailure(
                    .foreign, "server \(other) answers at its address")
                continue
            }
            all[index].read(answer)
            if answer.summary.mode != nil, let epoch = folders[index].currentEpoch {
                all[index].epoch = epoch
            }
        }
        for index in all.indices
        where folders[index].server.isClientPortGuessed
            && [.down, .foreign].contains(all[index].failure?.kind)
        {
            all[index].lookForProcess(of: folders[index].server, isShared: false)
        }
        let rest = all.indices.filter {
            all[$0].hasAnswered && !all[$0].tellsHealth && answers[$0].summary.product != .apache
        }
        for (index, found) in zip(rest, ProbeAddress.diagnoses(rest.map { all[$0].address })) {
            all[index].tellsHealth = found != nil
            all[index].warnings += found ?? []
        }
        return all
    }

    private init(_ folder: ServerFolder, isElsewhere: Bool) {
        let server = folder.server
        self.isElsewhere = isElsewhere
        id = server.id
        isObserver = server.isObserver
        group = server.group
        weight = server.weight ?? 1
        clientAddress = "\(HostName.bracketed(folder.clientHost)):\(server.ports.client)"
        address = folder.clientPlace
        pid = isElsewhere ? nil : ServerProcess(folder).pid
        problem = folder.host.problem
        usage = pid.flatMap { folder.host.usage(of: folder, $0) }
        isStoppedOnPurpose = (try? folder.fileSystem.exists(folder.stoppedPath)) ?? false
        isJoining = (try? folder.fileSystem.exists(folder.joiningPath)) ?? false
    }

    /// Tells a server that is down from one with another client address, by its election port.
    ///
    /// `isShared`: its client address leads to another member, so that says nothing about it.
    private mutating func lookForProcess(of server: ServerSpec, isShared: Bool) {
        switch DialResult(dialing: server.host, port: server.ports.election) {
        case .accepted:
            isAtUnknownPort = true
            failure = ProbeFailure(.unreachable, "it runs, but its client port is unknown")
        case .refused where isShared:
            failure = ProbeFailure(.down, "nothing listens at its election port")
        case .failed(let reason) where isShared:
            failure = ProbeFailure(.unreachable, "its election port does not answer (\(reason))")
        case .refused, .failed: break
        }
    }

    private mutating func read(_ answer: ServerAnswer) {
        let summary = answer.summary
        clientPortFailure = answer.clientPortFailure
        (hasAnswered, failure) = (answer.hasAnswered, answer.failure)
        mode = summary.mode
        zxid = summary["Zxid"]
        transaction = summary.zxid
        epoch = transaction.map { Int($0.epoch.rawValue) }
        sessions = summary["Connections"].flatMap { Int($0) }.map { $0 > 0 ? $0 - 1 : 0 }
        latency = summary["Latency min/avg/max"].map { ServerStatus.shortened($0) }
        requests = summary["Received"].flatMap { Int($0) }
        outstanding = summary["Outstanding"].flatMap { Int($0) }
        guard mode != nil else { return }
        if mode == "leader" {
            syncedCount = answer.figures.syncedLearners
            observerCount = answer.figures.syncedObservers
        }
        openFilesMax = answer.figures.count("zk_max_file_descriptor_count")
        slowRequests = answer.figures.count("zk_slow_request_count")
        for part in ["waiting", "leader", "disk", "quorum", "sending"] {
            slowTimes[part] = answer.figures.count("zk_\(part)_slow_request_time")
        }
        for kind in EarlyWarning.allCases.map(\.rawValue) {
            let count = answer.figures.count("zk_\(kind)_early_warnings") ?? 0
            if count > 0 { earlyWarnings[kind] = count }
        }
        warnings = answer.figures.warnings
        tellsHealth = answer.figures.hasHealth
        incident = answer.figures["zk_health_incident"]
        hasApplications = answer.figures["zk_applications"] != nil
        isRootOpen = answer.figures.count("zk_root_open") == 1
        hasOpenQuorumPorts = answer.figures["zk_quorum_ports"].map { $0 == "open" }
        digests = TreeDigests(answer.figures["zk_tree_digest"])
        leaderDigests = TreeDigests(answer.figures["zk_leader_tree_digest"])
        read(configuration: answer.configuration)
    }

    /// Shortens the mean to one digit after the point.
    private static func shortened(_ latency: String) -> String {
        latency.split(separator: "/").map { part in
            let digits = part.split(separator: ".")
            guard digits.count == 2, let tenth = digits[1].first, tenth != "0" || part.count > 3
            else { return String(part) }
            return "\(digits[0]).\(tenth)"
        }.joined(separator: "/")
    }

    private mutating func read(configuration: String) {
        configurationVersion = configuration.split(separator: "\n").last {
            $0.hasPrefix("version=")
        }.map { String($0.dropFirst("version=".count)) }
        membership = Membership.shown(in: configuration)
    }

    /// Returns how many transactions of the leader's epoch the server has not applied yet.
    package func lag(behind leader: ServerStatus) -> Int? {
        guard let own = transaction, let theirs = leader.transaction else { return nil }
        return own.lag(behind: theirs)
    }
}
