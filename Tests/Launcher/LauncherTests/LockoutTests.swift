// Changes while the servers give the launcher no session.

import AviaryRecords
import Testing

@testable import EnsemblePlan

/// Three members that wait for a restart with another `key`, and a server that has never joined.
private func stranded(_ lockout: EnsembleView.Lockout, changing key: String?) -> EnsembleView {
    var view = running(members([1, 2, 3]), leader: 3).after(.startJoiner(ServerID(4)))
    view.lockout = lockout
    guard let key else { return view }
    for id in Int64(1)...3 {
        view.update(ServerID(id)) { server in
            server.isCurrent = false
            server.pending = [SettingChange(key, "1", nil)]
        }
    }
    return view
}

@Test(arguments: [EnsembleView.Lockout.loginRefused, .noSession])
func `a server that has never joined is stopped without a session`(lockout: EnsembleView.Lockout) {
    let plan = ChangePlan.make(stranded(lockout, changing: nil), goal(members([1, 2, 3])))
    #expect(deeds(plan) == ["stop 4", "retire 4"] && plan?.obstacle == nil)
}

@Test func `settings that may admit the launcher come before a change of the members`() {
    let more = goal(members([1, 2, 3, 4]))
    for view in [
        stranded(.loginRefused, changing: "sessionRequireClientSASLAuth"),
        stranded(.noSession, changing: "maxCnxns"),
    ] {
        let plan = ChangePlan.make(view, more)
        #expect(deeds(plan).first == "restart 1" && deeds(plan).contains("add 4"))
    }
    let refused = ChangePlan.make(stranded(.loginRefused, changing: "snapCount"), more)
    #expect(deeds(refused) == [] && refused?.obstacle?.reason.contains("login") == true)
}
