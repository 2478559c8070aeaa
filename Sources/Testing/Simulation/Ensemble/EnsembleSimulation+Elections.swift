import AviaryRecords
import Quorum
import ServerCore

// Elections that were not needed. A majority may leave its leader only if that was silent for too
// long. A pause, a delay or a wrong clock below the limit is no reason.

extension EnsembleSimulation {
    /// How much later than its fault a silence can be noticed, in microseconds.
    private static let aftermath: Int64 = 1_000_000

    /// The silence after which the voters of this run replace their leader, in milliseconds; 0 in
    /// runs without heartbeats.
    var leaderTimeout: Int64 {
        sickness != nil
            ? [400, 150, 400, 3000, 400, 150, 400][Int(seed / 2 % 7)]
            : [0, 100, 300, 300][Int(seed / 3 % 4)]
    }

    /// Stops a process for `pause` microseconds.
    ///
    /// Pauses that overlap are one silence. Clocks may run a tenth too fast, and messages
    /// take time.
    func stands(_ host: Int, for pause: Int64) {
        let end = now + pause
        if servers[host].stoppedUntil < now { servers[host].stoppedSince = now }
        servers[host].stoppedUntil = end
        if end - servers[host].stoppedSince > leaderTimeout * 700 {
            servers[host].excusedUntil = end + Self.aftermath
        }
    }

    /// Handles a line of a server's log.
    func logged(_ level: LogLevel, _ text: String, _ host: Int) {
        trace { "\(servers[host].id) \(text)" }
        judge(text, host)
        if case .leading(let epoch) = servers[host].replica?.currentRole {
            newestEpoch = max(newestEpoch, epoch)
        }
        if text.hasPrefix("Client connections") { count(String(text.prefix { $0 != ":" })) }
        if level >= .error { count("error logged") }
    }

    /// Fails if a line says that the server has left its leader, and there was no reason.
    private func judge(_ text: String, _ host: Int) {
        guard slips == nil, text.contains(QuorumPeer.silentLeaderText) else { return }
        count("silent leader replaced")
        if network.isImpaired { impairedUntil = now + Self.aftermath }
        let leader = servers.first {
            // After its own pause, a server can leave a leader that has begun a later epoch.
            guard case .leading(let epoch) = $0.replica?.currentRole,
                epoch == servers[host].disk?.currentEpoch
            else { return false }
            return text.contains("server \($0.id):") && $0.excusedUntil < now
        }
        guard let leader, impairedUntil < now else { return }
        fail("server \(servers[host].id) left server \(leader.id), which was there: \(text)")
    }
}
