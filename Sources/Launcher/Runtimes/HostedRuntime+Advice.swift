// What the user can type if a change of the launcher's own servers fails.

import AviaryRecords
import EnsemblePlan
import Ensembles
import Messages
import ServerHosts
import Specs

extension HostedRuntime: ChangeAdvice {
    var status: Message { "\(run: .status)" }
    var loginAdvice: Message { RefusedLogin.advice }
    var leftover: Message { store.leftover }
    var whyUnknown: Message? {
        store.state.lostAddress?.message ?? (try? ensemble().status().whyUnknown)
    }

    func missing(_ id: ServerID, _ limit: String) -> LauncherError {
        let what = "server \(id) is not up to date \(limit)"
        guard files(of: id) != nil else {
            return LauncherError(
                "\(what): this machine has no log of it. Nothing more is changed. Type: "
                    ++ "\(run: .status); then \(run: .apply) to continue, or \(run: .remove, id)")
        }
        return LauncherError(
            "\(what): it is paused. Nothing more is changed. Type: \(run: .resume, id); "
                ++ "then \(run: .apply) to continue, or \(run: .apply, "--abandon") to give the "
                ++ "change up")
    }

    func standing(of id: ServerID) -> (address: String, advice: Message) {
        guard let server = files(of: id) else {
            return ("", "This machine has no log of it. Type: \(run: .status)")
        }
        guard !server.isPaused else { return ("", "It is paused. Type: \(run: .resume, id)") }
        let account = server.account(of: server.server.binary ?? "It")
        return (
            "", "\(account). Type: \(run: ServerProcess(server).pid == nil ? .start : .logs, id)"
        )
    }

    /// If there is no leader, the reason may be paused servers.
    func advice(about step: ChangeStep) -> Message {
        guard step == .awaitQuorum else {
            return "\(run: .status); then \(run: .apply) to continue, or "
                ++ "\(run: .apply, "--abandon") to give the change up"
        }
        let paused = ((try? ensemble().servers) ?? []).filter(\.isPaused)
        guard !paused.isEmpty else { return "\(run: .status), and \(run: .logs)" }
        return "\(Remedy(.resume, paused.map { String($0.server.id) })); then repeat your command"
    }

    func refused(_ code: ErrorCode, _ step: ChangeStep) -> LauncherError {
        let text: Message =
            switch code {
            case .noAuth where store.isCredentialNew:
                "the administrator's password in \(folder.path) is missing. Type: "
                    ++ "\(store.state.credentialRemedy), which makes a new one and restarts each server "
                    ++ "with its digest; then repeat your command"
            case .noAuth:
                "the servers do not accept the administrator's password in \(folder.path). "
                    ++ "Type: \(run: .down), then \(run: .up)"
            case .reconfigDisabled, .unimplemented:
                "the servers were started with reconfigEnabled=false, so their members "
                    ++ "cannot be changed. Type: \(run: .down), then \(run: .up)"
            default:
                "the leader refuses to \(step.text): its log says why. Type: \(run: .logs)"
            }
        return LauncherError(.failed, text)
    }
}
