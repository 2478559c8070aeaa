// A rolling restart of servers that another tool has started, and which of them are left.

import AviaryJute
package import AviaryRecords
internal import EnsemblePlan
package import Ensembles
package import Messages
import Reconciler
package import ServerProbes
package import Specs
import SystemCalls

/// Servers that restart one after the other.
///
/// The order, the margin before each restart and the wait after it are the same as in every change.
/// A ``ServerRestarter`` restarts each server. The roll stores nothing except a lock: if it is
/// killed, the servers that have not restarted are those that it had not reached.
package final class ExternalRoll {
    /// The product that every server has at the end; nil if each server keeps its own.
    package let product: ServerProduct?

    /// Other addresses of the servers, by id, for a launcher that cannot reach those of the members.
    package var doors: [Int: ProbeAddress] = [:]

    /// Whether the leader may hand over by a reconfig, which all servers must understand.
    package var handsOver = true
    package let spec: EnsembleSpec
    private let restarter: any ServerRestarter
    let seconds: Double
    private let home: String
    private var lock: RollLock?
    private let again: ([Int]) -> Remedy
    private var specFile = "SPEC"
    private(set) var isInterrupted: () -> Bool = { false }
    private(set) var tell: (ChangeProgress) -> Void = { _ in }
    /// The ids of the servers that have not restarted yet, ascending.
    package private(set) var left: [Int]
    /// The versions of those servers of Aviary that an earlier takeover has started with another
    /// program, by id.
    private var outdated: [Int: String] = [:]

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
        by restarter: any ServerRestarter, seconds: Double, home: EnsembleHome,
        again: @escaping ([Int]) -> Remedy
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
        self.restarter = restarter
        self.seconds = seconds
        self.home = home.path
        self.again = again
        left = known.filter { ids.isEmpty || ids.contains($0) }
    }

    /// Takes over how the change is interrupted and where it reports progress.
    func prepare(_ settings: ChangeSettings) {
        isInterrupted = settings.isInterrupted
        tell = settings.tell
        specFile = settings.specFile
    }

    /// Begins the roll; no other roll of this ensemble can run on this machine meanwhile.
    func begin() throws {
        let begun = MonotonicClock.seconds()
        var isSaid = false
        lock = try RollLock(spec, in: home, seconds: seconds) {
            if isInterrupted() { throw ChangeFailure.interrupted }
            guard !isSaid, MonotonicClock.seconds() - begun > 0.5 else { return }
            isSaid = true
            tell(
                .note(
                    "another roll of \(spec.name) still runs on this machine, or the last command "
                        ++ "of an interrupted one: this roll waits until it ends"))
        }
        try restarter.begin(self)
    }

    func finish() { restarter.finish(self) }

    func end() { lock = nil }

    /// The descriptor of the lock, for a command to inherit; -1 before the roll begins.
    var lockDescriptor: CInt { lock?.descriptor ?? -1 }

    /// The command that restarts the remaining servers.
    package var resume: Remedy { again(left) }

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

    /// Records what the host of a server knows, which can be more than the server answers.
    ///
    /// `version` is that of an outdated program of the desired product.
    package func learn(of id: Int, isDone: Bool, outdated version: String?) {
        outdated[id] = version
        if isDone { left.removeAll { $0 == id } }
        if version != nil, !left.contains(id) { left = (left + [id]).sorted() }
    }

    /// Returns why a server restarts.
    func pending(_ id: ServerID, running: String?) -> [SettingChange] {
        guard let product else { return [] }
        if let version = outdated[id.number] {
            return [SettingChange("program", version, "this one")]
        }
        return [SettingChange("product", running ?? "unknown", product.name)]
    }

    /// Throws if a server has come back with the product that it had before.
    func checkProducts() throws(LauncherError) {
        guard let unchanged, let product else { return }
        throw LauncherError(
            .failed,
            """
            server \(unchanged) has restarted, but it is not \(product.name)'s. Nothing more is \
            changed. Make sure that nothing starts the old server again. To go on: \(resume)
            """ as Message)
    }

    /// Restarts a server, and returns when the restart was detected.
    func restart(
        _ member: Member, at place: ProbeAddress, _ step: ChangeStep, _ view: EnsembleView
    ) throws {
        let turn = RollTurn(self, member, at: place, step, role: view.server(member.id)?.mode)
        defer { turn.watch.end() }
        try restarter.restart(turn)
        left.removeAll { $0 == member.id.number }
        outdated[member.id.number] = nil
        restarted.insert(member.id)
    }

    /// Returns the error for a server that is not up to date, whether this roll has restarted it or
    /// not.
    func missing(_ id: ServerID, _ place: String, _ limit: String) -> LauncherError {
        let rest: Message =
            left.isEmpty && product == nil
            ? "To see when all are up to date: \(run: .plan, specFile)" : "To go on: \(resume)"
        return LauncherError(
            """
            server \(id)\(place) \(restarted.contains(id) ? "has restarted, and " : "")is not up \
            to date \(limit). Nothing more is restarted. Its log says why. Start it, with the old \
            program if the new one fails, and add srvr to its 4lw.commands.whitelist. \(rest)
            """ as Message)
    }

    /// The host of a server.
    ///
    /// A server's own configuration may have a wildcard there.
    package func host(of member: Member) -> String {
        if let door = doors[member.id.number] { return door.host }
        let own = spec.servers.first { $0.id == member.id.number }?.host
        return own ?? member.quorum.host.description
    }
}
