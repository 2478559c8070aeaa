import EnsemblePlan
import Messages
import Specs

/// The rolling restarts that give a running ensemble TLS, or take it away.
struct TLSRounds {
    /// The stage of the present round, then those of the later ones.
    private(set) var stages: [TLSStage]
    /// The certificates of the rounds before the last one.
    private let interim: TLSSpec?

    /// `running` are the stages of the servers that run.
    init(from record: EnsembleSpec, to desired: EnsembleSpec, running: Set<TLSStage>)
        throws(LauncherError)
    {
        stages = record.tlsStage.rounds(to: desired.tlsStage, running: running)
        interim = desired.tlsStage == .off ? record.tls : desired.tls
        guard let obstacle = TLSRounds.obstacle(from: record, to: desired) else { return }
        throw LauncherError(
            .wrong,
            "nothing was changed: \(obstacle). Or restart all servers at once: \(run: .down), then "
                ++ "\(run: .up, "SPEC")")
    }

    private static func obstacle(from record: EnsembleSpec, to desired: EnsembleSpec) -> String? {
        let (old, new) = (record.tls?.certificates ?? .off, desired.tls?.certificates ?? .off)
        let before = record.servers.map { record.config + $0.config }
        let after = desired.servers.map { desired.config + $0.config }
        if old == new { return nil }
        if old != .off, new != .off {
            return
                "servers with tls: \(old) and with tls: \(new) do not trust each other. Apply tls: off in between"
        }
        if old == .off, before.contains(where: \.hasQuorumTLS), !after.allSatisfy(\.hasQuorumTLS) {
            return
                "the servers have TLS with each other already. Write tls: manual, and keep sslQuorum in config"
        }
        guard old == .manual, !after.allSatisfy(\.hasStores) else { return nil }
        return
            "the servers need their certificates until TLS is off. Keep the keys ssl.… in config for this change"
    }

    /// The later rounds, for the planner.
    var later: [SettingChange] {
        zip(stages, stages.dropFirst()).map { SettingChange("tls", $0.name, $1.name) }
    }

    /// Whether the next round shuts out clients without TLS.
    var closesNext: Bool { stages.dropFirst().first == .required }

    /// Returns the desired spec of the present round.
    func present(_ desired: EnsembleSpec) -> EnsembleSpec {
        guard stages.count > 1 else { return desired }
        var spec = desired
        spec.tls = stages[0] == .off ? nil : interim
        spec.tls?.stage = stages[0]
        return spec
    }

    mutating func beginNext() { stages.removeFirst() }
}
