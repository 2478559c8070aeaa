// Replaces the server at a client port of this host by one of the other product, with the same
// zoo.cfg, user and data. What started the old server starts the new one from then on.

import Messages
import ServerHosts
internal import ServerProbes
import SystemCalls

/// A server of this host that aviary can replace.
struct ReplaceableServer {
    enum Way {
        case unit(UnitTakeover)
        case process
        case container(ContainerTakeover)
    }

    /// What a takeover has to do with a server.
    enum Standing: Equatable {
        /// It belongs to the other product, or does not run.
        case replaceable
        /// It belongs to the desired product, but may not answer yet.
        case done
        /// An earlier takeover has started it with another build of Aviary, of this version.
        case outdated(String)
    }

    /// The path of its zoo.cfg; nil for a server in a container.
    let configuration: String?
    /// Its process; nil if it does not run.
    let pid: Int32?
    let way: Way
    let place: ProbeAddress

    /// Finds the server at this client address; throws if there is none, or if aviary cannot
    /// replace it.
    init(at place: ProbeAddress) throws(LauncherError) {
        guard OwnMachine.isLinux else {
            throw LauncherError(
                "--services replaces servers only on Linux. Name the command that replaces one "
                    + "server instead: --switch COMMAND")
        }
        self.place = place
        let port = place.port
        let servers = LocalServer.all(atClientPort: port)
        guard servers.count < 2 else {
            let advice = servers.lazy.compactMap { ServerStarter(of: $0.pid).advice }.first
            throw LauncherError(
                "several servers of this host have the client port \(port)"
                    + (advice.map { ": \($0)" } ?? ". Use --switch COMMAND"))
        }
        if let server = servers.first {
            configuration = server.configuration
            pid = server.pid
            switch ServerStarter(of: server.pid) {
            case .unit(let unit): way = .unit(UnitTakeover(unit: unit))
            case .nothing, .parents, .terminal: way = .process
            case .program(let name):
                throw LauncherError(
                    "it was started by \(name), which may start it again. Replace this server with "
                        + "--switch COMMAND")
            }
        } else if let container = try ContainerTakeover.find(place) {
            configuration = nil
            pid = nil
            way = .container(container)
        } else if let record = TakeoverRecord(port: port), !ReplaceableServer.answers(place) {
            configuration = record.configuration
            pid = nil
            way = record.unit.map { .unit(UnitTakeover(unit: $0)) } ?? .process
        } else if let other = LocalServer.listener(at: port) {
            throw LauncherError(
                "\(other.title) listens at its port. That command does not end with QuorumPeerMain "
                    + "and a zoo.cfg with this port, so aviary does not know its settings. Replace "
                    + "this server with --switch COMMAND")
        } else {
            throw LauncherError(
                "no process and no container with this client port was found on its host. "
                    + (OwnProcess.user == 0
                        ? "Start the server, and type the same again"
                        : "Only root sees those of all users"))
        }
    }

    /// Whether a process that was not found answers here.
    static func answers(_ place: ProbeAddress) -> Bool {
        ProbeAddress.ask("ruok", [place])[0] != nil
    }

    private func checkRights() throws(LauncherError) {
        guard OwnProcess.user != 0 else { return }
        switch way {
        case .unit(let takeover):
            throw LauncherError("it belongs to \(takeover.unit), which only root can change")
        case .process:
            guard let pid, ProcessImage(of: pid) == nil else { return }
            throw LauncherError("its process \(pid) belongs to another user")
        case .container: return
        }
    }

    /// The variables with the settings of its command line.
    var variables: [String] { pid.flatMap { ProcessImage(of: $0) }?.serverVariables ?? [] }

    /// Throws if a server of Aviary in its place would not have the same settings.
    func checkOptions() throws(LauncherError) {
        guard let configuration, let old = pid.flatMap({ ProcessImage(of: $0) }) else { return }
        if let reason = old.unknownOptions {
            throw LauncherError(
                .wrong, "\(reason). Aviary would lose these options: bring that file back")
        }
        guard let before = RunningSettings(old, configuration),
            let after = RunningSettings(old.successor("aviary", configuration), configuration),
            let names = before.differences(to: after)
        else { return }
        throw LauncherError(
            .wrong,
            "java.env or zookeeper-env.sh beside \(configuration) would give Aviary settings that the "
                + "old server does not have: \(names). Remove them there, or restart the old server "
                + "with them")
    }

    /// The settings that its process runs with; nil without a process.
    private var settings: RunningSettings? {
        guard let pid, let configuration else { return nil }
        return RunningSettings(of: LocalServer(pid: pid, configuration: configuration))
    }

    /// Throws if the server that has replaced this one has other settings; Apache's server then comes
    /// back.
    private func compare(_ before: RunningSettings, wasApache: Bool, image: String) throws {
        let new = try ReplaceableServer(at: place)
        guard let names = new.settings.flatMap({ before.differences(to: $0) }) else { return }
        var reason = "the new server ran with other settings than the old one: \(names)"
        if case .unit(let takeover) = way {
            reason += ". 'systemctl cat \(takeover.unit)' shows what changes its variables"
        }
        guard wasApache else { throw LauncherError(reason) }
        do { try new.replace(by: .apache, image: image) } catch {
            throw LauncherError("\(reason). The old server did not come back: \(error)")
        }
        throw LauncherError("\(reason). The old server was started again")
    }

    /// The settings of its container; nil for other servers.
    func containerSettings(image: String) throws(LauncherError) -> SettingsSource? {
        guard case .container(let takeover) = way else { return nil }
        return try takeover.settings(image: image)
    }

    /// The product that its process belongs to; nil if it does not run.
    var product: ServerProduct? {
        pid.flatMap { LocalServer.product(of: $0) }
    }

    /// Whether a takeover has started this server of Aviary.
    private var isTakenOver: Bool {
        switch way {
        case .unit(let takeover): takeover.isReplaced
        case .process: TakeoverRecord(port: place.port)?.image != nil
        case .container: false
        }
    }

    /// Returns what must be done; throws if the server cannot be replaced in this direction.
    func standing(for desired: ServerProduct, image: String) throws(LauncherError) -> Standing {
        if case .container(let takeover) = way {
            return try takeover.standing(for: desired, image: image)
        }
        if let pid, product == desired {
            guard desired == .aviary, isTakenOver, !(try InstalledProgram().isRunning(in: pid))
            else { return .done }
            try checkRights()
            return .outdated(InstalledProgram.title(of: pid))
        }
        try checkRights()
        switch way {
        case .unit(let takeover):
            // While it is stopped, an interrupted way back may have removed the sign already.
            guard desired == .aviary || takeover.isReplaced || pid == nil else {
                throw unknownStart
            }
        case .process:
            guard desired == .aviary || TakeoverRecord(port: place.port)?.image != nil else {
                throw unknownStart
            }
            try SystemdService.requireLastingProcesses()
        case .container: break
        }
        return .replaceable
    }

    /// The way in which it is replaced, for people.
    var account: String {
        switch way {
        case .unit(let takeover): "systemd unit \(takeover.unit)"
        case .process: pid.map { "process \($0)" } ?? "process, not running"
        case .container(let takeover): takeover.account
        }
    }

    /// Ends the server and starts one of the other product in its place.
    ///
    /// `image` is the container image of Aviary.
    func replace(by product: ServerProduct, image: String) throws {
        guard try standing(for: product, image: image) != .done else { return }
        let before = settings
        let wasApache = self.product == .apache
        switch way {
        case .unit(let takeover): try replace(takeover, by: product)
        case .process: try replaceProcess(by: product, isUpgrade: self.product == product)
        case .container(let takeover): try takeover.replace(by: product, image: image, at: place)
        }
        // The way back starts the old server as it was.
        if product == .aviary, let before {
            try compare(before, wasApache: wasApache, image: image)
        }
    }

    /// Completes what a killed takeover has left: a server that does not run, or a file with the id
    /// of an ended process.
    func settle(_ product: ServerProduct) throws {
        try settleServer(product)
        guard product == .apache, self.product == .apache else { return }
        // The takeover was killed before the old server ended.
        if case .unit(let takeover) = way, takeover.isReplaced { try takeover.withdraw() }
        // What starts the old server comes back after that server.
        do { try starts?.restore() } catch {
            throw LauncherError(
                .wrong, "not everything is back that starts the old server at boot: \(error)")
        }
    }

    private func settleServer(_ product: ServerProduct) throws {
        switch way {
        case .container(let takeover): try takeover.settle(at: place)
        case .unit(let takeover):
            guard pid == nil else { return try takeover.dependants.restart() }
            if product == .apache {
                try replace(takeover, by: product)
            } else {
                try takeover.restart()
                try takeover.dependants.restart()
            }
        case .process:
            guard TakeoverRecord(port: place.port) != nil else { return }
            guard let pid else { return try replaceProcess(by: product, isUpgrade: false) }
            note(pid)
        }
    }

    /// Forgets how the old server was started, if it is back.
    ///
    /// This comes after the whole takeover. Until then the old server can end again, and the next
    /// takeover must know how to start it.
    func forget() {
        if product == .apache { TakeoverRecord.remove(port: place.port) }
    }

    var unknownStart: LauncherError {
        LauncherError(
            "no takeover has replaced it, so how Apache ZooKeeper is started there is not known. "
                + "Leave --services out, and aviary says what to type. Or use --switch COMMAND")
    }
}
