// The words for a change that has failed.

import AviaryClient
import AviaryRecords
import EnsemblePlan
import Messages
import Reconciler

/// What the user can type after a failure; that depends on who runs the servers.
protocol ChangeAdvice {
    /// The command that shows the state of the servers.
    var status: Message { get }
    /// What to do if the servers refuse the launcher's login.
    var loginAdvice: Message { get }
    /// What is kept of a change that has failed; empty if nothing is kept.
    var leftover: Message { get }
    /// Why the launcher cannot tell whether there is a leader; nil if it can.
    var whyUnknown: Message? { get }

    /// Returns the error for a server that is not up to date, and was not rolled back.
    func missing(_ id: ServerID, _ limit: String) -> LauncherError

    /// Returns the address of a server that is not up to date, if it helps, and a sentence about it.
    func standing(of id: ServerID) -> (address: String, advice: Message)

    /// Returns the error for a step that the leader refuses permanently.
    func refused(_ code: ErrorCode, _ step: ChangeStep) -> LauncherError

    /// Returns what to type if a step does not end, or if there is no leader.
    func advice(about step: ChangeStep) -> Message
}

extension ChangeAdvice {
    /// Returns the error for something that fails because the servers refuse the launcher's login.
    func loginRefused(_ what: String) -> LauncherError {
        LauncherError(
            .failed, "\(what): \(RefusedLogin.reason). \(loginAdvice.asNextStep)" as Message)
    }

    /// Returns the error for the user.
    func error(for failure: ChangeFailure, specFile: String) -> LauncherError {
        switch failure {
        case .interrupted: LauncherError(.interrupted, "interrupted")
        case .blocked(let reason, let advice, let hasBegun):
            LauncherError(
                ("\(reason). \(hasBegun ? "" : "Nothing was changed. ")\(advice.asNextStep)"
                    as Message)
                    .followed(by: leftover))
        case .stranger(let id):
            LauncherError(
                "The ensemble has a server \(id) that aviary did not start. Nothing was "
                    ++ "changed. To remove it: \(run: .remove, id). To keep it: add it to your "
                    ++ "spec, then type: \(run: .apply, specFile)")
        case .lockedOut: loginRefused("nothing was changed")
        case .refused(let step, let code): withLeftover(refused(code, step))
        case .stepFailed(let error): withLeftover(error)
        case .serverFailed(let id, let cause, let rollBack): error(for: id, cause, rollBack)
        case .stepLate(let step, let limit, let session): error(for: step, limit.text, session)
        }
    }

    /// Says that the open steps stay on record, unless the error already proposes `apply`.
    private func withLeftover(_ error: LauncherError) -> LauncherError {
        if error.remedies.contains(where: { $0.subcommand == .apply }) { return error }
        return LauncherError(error.code, error.message.followed(by: leftover))
    }

    private func error(
        for step: ChangeStep, _ limit: String, _ session: ChangeFailure.SessionState
    ) -> LauncherError {
        if session == .loginRefused { return loginRefused("could not \(step.text) \(limit)") }
        let next: Message = "Type: \(advice(about: step))"
        if step == .awaitQuorum {
            return LauncherError(
                .unreachable, whyUnknown ?? ("there is no leader \(limit). " ++ next))
        }
        let reason = session == .missing ? ": the servers give aviary no session" : ""
        return LauncherError("could not \(step.text) \(limit)\(reason). " ++ next)
    }

    private func error(
        for id: ServerID, _ cause: ChangeFailure.Cause, _ rollBack: RollBack?
    ) -> LauncherError {
        let what: Message
        switch cause {
        case .notUpToDate(let limit):
            if rollBack == nil { return missing(id, limit.text) }
            what = "is not up to date \(limit.text)"
        case .endedAfterStarts(let count): what = "exited after each of \(count) starts"
        case .notStarted(let error): what = "does not start (\(error))"
        case .shutsOutClients(let reason): what = "serves no new client: \(reason)"
        }
        let usual: Message =
            "Type: \(run: .logs, id); then \(run: .apply) to continue, "
            ++ "\(run: .apply, "--abandon") to give the change up, or \(run: .remove, id)"
        let next: Message =
            switch rollBack?.result ?? .unchanged {
            case .unchanged: usual
            // To continue the change would start the server with the same settings again.
            case .restored:
                "Server \(id) runs again with its old settings and binary. Type: "
                    ++ "\(run: .apply, "--abandon"), which gives this change up; "
                    ++ "\(run: .logs, id) shows more"
            case .failed(let error):
                "Its old settings and binary could not be restored (\(error)). When that "
                    ++ "is fixed, type: \(run: .apply, "--abandon"), then \(run: .restart, id). "
                    ++ "\(usual)"
            }
        if case .shutsOutClients = cause {
            return LauncherError(
                "server \(id) \(what). Nothing more is changed. " ++ next
                    ++ ChangeFailure.overrideAdvice)
        }
        let account: Message = rollBack.map { ": \($0.account)" } ?? ""
        return LauncherError("server \(id) \(what)\(account). Nothing more is changed. " ++ next)
    }
}

extension ChangeFailure.Limit {
    fileprivate var text: String {
        switch self {
        case .timeout(let seconds): "after \(Int(seconds)) s"
        case .attempts(let count): "although it was tried \(count) times"
        }
    }
}

extension ChangeFailure {
    static let overrideAdvice: Message =
        ". If only this machine is shut out, and that is meant, repeat your command with --no-client-check"

    /// The server that is up to date, but serves no new clients.
    var shutOut: ServerID? {
        if case .serverFailed(let id, .shutsOutClients, _) = self { id } else { nil }
    }

    /// What has gone wrong with a server, for the end of a sentence; empty if that is unknown.
    var cause: Message {
        switch self {
        case .serverFailed(_, .shutsOutClients(let reason), _): ": \(reason)"
        case .serverFailed(_, _, let rollBack?): ": \(rollBack.account)"
        case .stepFailed(let error): ": \(error.message)"
        default: ""
        }
    }
}
