// A rolling restart of servers that another tool has started: the order, and how each one restarts.

import AviaryJute
internal import AviaryRecords
internal import EnsemblePlan
package import Ensembles
package import Messages
package import ServerHosts
package import ServerProbes
package import Specs
import SystemCalls

/// Servers that restart one after the other.
///
/// The order, the margin before each restart and the wait after it are the same as in every change.
/// This type only restarts one server and detects the restart. It stores nothing except a lock: if
/// a roll is killed, the servers that have not restarted are those that it had not reached.
package final class ExternalRoll {
    /// The way in which a server is restarted.
    package enum Means {
        /// A shell command, with `AVIARY_ID`, `AVIARY_HOST` and `AVIARY_CLIENT` in its environment.
        case command(String)
        /// The operator restarts the server, without a time limit.
        case person
        /// The launcher itself replaces the server, whatever has started it.
        case services(TakeoverHosts)
    }

    /// The product that every server has at the end; nil if each server keeps its own.
    let product: ServerProduct?

    /// Other addresses of the servers, by id, for a launcher that cannot reach those of the members.
    package var doors: [Int: ServerPlace] = [:]

    let spec: EnsembleSpec
    private let means: Means
    private let seconds: Double
    private let home: String
    private var lock: RollLock?
    private let again: ([Int]) -> String
    private var specFile = "SPEC"
    private var isInterrupted: () -> Bool = { false }
    private var tell: (ChangeProgress) -> Void = { _ in }
    /// The ids of the servers that have not restarted yet, ascending.
    package internal(set) var left: [Int]
    /// The versions of those servers of Aviary that an earlier takeover has started with another
    /// program, by id.
    var outdated: [Int: String] = [:]

    private var restarted: Set<ServerID> = []
    /// A server that has restarted with the product that it had before.
    private var unchanged: ServerID?

    /// Prepares a restart of these servers, or of all if `ids` is empty.
    ///
    /// With a `product`, only the servers of the other one restart, and they must come back as
    /// servers of this one.
    /// Each server has this many seconds to restart. `again` returns the command that restarts the
    /// remaining servers.
    package init(
        _ spec: EnsembleSpec, _ ids: [Int] = [], to product: ServerProduct? = nil,
        by means: Means, seconds: Double, home: EnsembleHome,
        again: @escaping ([Int]) -> String
    ) throws(LauncherError) {
        let known = spec.servers.map(\.id)
        if let unknown = ids.first(where: { !known.contains($0) }) {
            throw LauncherError(
                .misused,
                "there is no server \(unknown) in \(spec.name), only "
                    + known.map(String.init).joined(separator: ", "))
        }
        self.spec = spec
        self.product = product
        self.means = means
        self.seconds = seconds
        self.home = home.path
        self.again = again
        left = known.filter { ids.isEmpty || ids.contains($0) }
    }

    /// Takes over how the change is interrupted and where it reports progress.
    func prepare(_ settings: ChangeApplier.Settings) {
        isInterrupted = settings.isInterrupted
        tell = settings.tell
        specFile = settings.specFile
    }

    /// Begins the roll; no other roll of this ensemble can run on this machine meanwhile.
    func begin() throws {
        let begun = MonotonicClock.seconds()
        var isSaid = false
        lock = try RollLock(spec, in: home, seconds: seconds) {
            if isInterrupted() { throw ChangeApplier.Interruption() }
            guard !isSaid, MonotonicClock.seconds() - begun > 0.5 else { return }
            isSaid = true
            tell(
                .note(
                    "another roll of \(spec.name) still runs on this machine, or the last command "
                        + "of an interrupted one: this roll waits until it ends"))
        }
        if case .services(let hosts) = means { try settle(hosts) }
    }

    /// Lets the hosts forget what a completed takeover needs no more.
    func finish() {
        if case .services(let hosts) = means, product == .apache { forget(hosts) }
    }

    func end() { lock = nil }

    /// The command that restarts the remaining servers.
    var resume: String { again(left) }

    /// Records which product answers for a server.
    func observed(_ id: ServerID, _ running: ServerProduct?) {
        guard let product, let running else { return }
        if running == product {
            if outdated[id.number] == nil { left.removeAll { $0 == id.number } }
        } else if restarted.contains(id) {
            unchanged = id
        } else if !left.contains(id.number) {
            // What a killed takeover had begun was taken back.
            left = (left + [id.number]).sorted()
        }
    }

    /// Throws if a server has come back with the product that it had before.
    func checkProducts() throws(LauncherError) {
        guard let unchanged, let product else { return }
        throw LauncherError(
            .failed,
            "server \(unchanged) has restarted, but it is not \(product.name)'s. Nothing more is "
                + "changed. Make sure that nothing starts the old server again. To go on: "
                + resume)
    }

    /// Restarts a server, and returns when the restart was detected.
    func restart(
        _ member: Member, at place: ServerPlace, _ step: ChangeStep, _ view: EnsembleView
    ) throws {
        let watch = RestartWatch(place)
        defer { watch.end() }
        let before = settings(at: place)
        switch means {
        case .command(let command):
            // An interruption does not stop a command that already runs.
            try run(command, member, place) { tell(.awaiting(step, lag: nil)) }
            try awaitRestart(watch, of: member, at: place, step)
        case .services(let hosts):
            tell(.awaiting(step, lag: nil))
            try replace(member, at: place, through: hosts)
            try awaitRestart(watch, of: member, at: place, step)
        case .person:
            tell(.note(request(member, place, view)))
            // The operator of a takeover ends one server, and may need time for the other one.
            while !watch.hasSeenRestart || (product != nil && !answers(place)) {
                if isInterrupted() { throw ChangeApplier.Interruption() }
                tell(.awaiting(step, lag: nil))
                MonotonicClock.sleep(milliseconds: 20)
            }
        }
        left.removeAll { $0 == member.id.number }
        outdated[member.id.number] = nil
        restarted.insert(member.id)
        if let before { try compare(before, of: member, at: place) }
    }

    /// Waits until the server of a completed command has restarted.
    private func awaitRestart(
        _ watch: RestartWatch, of member: Member, at place: ServerPlace, _ step: ChangeStep
    ) throws {
        let begun = MonotonicClock.seconds()
        while !watch.hasSeenRestart {
            guard MonotonicClock.seconds() - begun < seconds else {
                throw unmoved(member.id, place)
            }
            // The restart is seen a moment later. Until then, this server would be named as one
            // that must still be restarted.
            if isInterrupted(), MonotonicClock.seconds() - begun > 2 {
                throw ChangeApplier.Interruption()
            }
            tell(.awaiting(step, lag: nil))
            MonotonicClock.sleep(milliseconds: 10)
        }
    }

    private func run(
        _ command: String, _ member: Member, _ place: ServerPlace, tick: () -> Void
    ) throws(LauncherError) {
        let descriptor = lock?.descriptor ?? -1
        let variables =
            [
                "AVIARY_ID=\(member.id)", "AVIARY_HOST=\(host(of: member))",
                "AVIARY_CLIENT=\(place.text)",
            ] + (product.map { ["AVIARY_PRODUCT=\($0)"] } ?? [])
        var isSaid = false
        let result = ShellCommand.run(command, variables, holding: descriptor, seconds: seconds) {
            tick()
            guard !isSaid, isInterrupted() else { return }
            isSaid = true
            tell(.note("interrupted: waiting until the command for server \(member.id) has ended"))
        }
        guard result.code != 0 else { return }
        let ending =
            switch result.code {
            case CommandResult.tookTooLong:
                "has not ended after \(Int(seconds)) s, and was stopped with all that it had started. "
                    + "It must leave the server in the background"
            case 129..<193: "was ended by signal \(result.code - 128)"
            default: "ended with exit status \(result.code)"
            }
        throw LauncherError(
            .failed,
            "the command to restart server \(member.id) \(ending)\(said(result)). Nothing more is "
                + "restarted. Check server \(member.id). To go on: \(resume)")
    }

    /// Returns the last lines that a command has printed.
    private func said(_ result: CommandResult) -> String {
        let lines = result.output.split(separator: "\n").suffix(20).map { "\n  \($0)" }
        return lines.isEmpty ? ", and printed nothing" : ":\(lines.joined())\nThat was its output"
    }

    private func unmoved(_ id: ServerID, _ place: ServerPlace) -> LauncherError {
        LauncherError(
            .failed,
            "the command succeeded, but after \(Int(seconds)) s server \(id) at \(place.text) "
                + "still answers as before: it was not restarted. Nothing more is restarted. "
                + "Correct the command: it must restart the server with the id $AVIARY_ID. To go "
                + "on: \(resume)")
    }

    /// Returns the error for a server that is not up to date, whether this roll has restarted it or
    /// not.
    func missing(_ id: ServerID, _ place: String, _ limit: String) -> LauncherError {
        let rest =
            left.isEmpty && product == nil
            ? "To see when all are up to date: aviary plan \(specFile)" : "To go on: \(resume)"
        return LauncherError(
            .failed,
            "server \(id)\(place) \(restarted.contains(id) ? "has restarted, and " : "")is not up "
                + "to date \(limit). Nothing more is restarted. Its log says why. Start it, with "
                + "the old program if the new one fails, and add srvr to its "
                + "4lw.commands.whitelist. \(rest)"
        )
    }
}

extension ExternalRoll {
    /// Returns the settings of a server of this machine that a person or a command replaces by Aviary.
    ///
    /// With `--services`, each host compares the settings itself.
    private func settings(at place: ServerPlace) -> RunningSettings? {
        if case .services = means { return nil }
        guard product == .aviary else { return nil }
        return LocalServer.find(atClientPort: place.port, of: place.host)
            .flatMap { RunningSettings(of: $0) }
    }

    /// Throws if the new server has other settings than the old one had.
    private func compare(
        _ before: RunningSettings, of member: Member, at place: ServerPlace
    ) throws(LauncherError) {
        guard let names = settings(at: place).flatMap({ before.differences(to: $0) }) else {
            return
        }
        throw LauncherError(
            .failed,
            "server \(member.id) has other settings than before: \(names). Nothing more is replaced. "
                + "Restart it in the folder of the old server, and with the -D options of that one in "
                + "AVIARY_JVMFLAGS. To go on: \(resume)")
    }

    func answers(_ place: ServerPlace) -> Bool {
        ServerPlace.summaries([place])[0].product != nil
    }

    /// The host of a server.
    ///
    /// A server's own configuration may have a wildcard there.
    func host(of member: Member) -> String {
        if let door = doors[member.id.number] { return door.host }
        let own = spec.servers.first { $0.id == member.id.number }?.host
        return own ?? member.quorum.host.description
    }

    /// Returns what the operator must do with a server.
    private func request(_ member: Member, _ place: ServerPlace, _ view: EnsembleView) -> String {
        let role = view.server(member.id)?.mode.map { ", which is \($0.phrase)" } ?? ""
        let address = "on \(host(of: member)) (clients at \(place.text))"
        guard let product else {
            return "restart server \(member.id) now\(role), \(address). This command waits until "
                + "it has restarted. Ctrl-C ends it"
        }
        let words = ServerReplacement(of: place, by: product).text
        return "replace server \(member.id) now\(role), \(address).\n\(words)\nThis command waits "
            + "until \(product.name) answers. Ctrl-C ends it, and the same again continues"
    }
}

extension ObservedServer.Mode {
    /// The role with its article: "the leader", "a follower", "an observer".
    fileprivate var phrase: String {
        switch self {
        case .leader: "the leader"
        case .follower: "a follower"
        case .observer: "an observer"
        }
    }
}
