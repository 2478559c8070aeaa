// The supervisor of `aviary up`, over fake servers.

import Messages
import Reconciler
import Testing

private final class FakeServers: SupervisedServers, LauncherClock {
    var states: [Int: InstanceState]? = [1: .running, 2: .running]
    var isChanging = false
    var now = 0.0

    func instances() -> [Int: InstanceState]? { states }
    func ending(of id: Int) -> Message { "was killed" }
    func revive(_ id: Int) { states?[id] = .running }
    func sleep(milliseconds: Int) { now += Double(milliseconds) / 1000 }

    /// Lets server 1 crash, and returns the tenths of a second until it runs again; at most 400.
    func crash(_ supervisor: Supervisor) async -> Int {
        states?[1] = .crashed
        for tenths in 0..<400 {
            _ = await supervisor.pass()
            if states?[1] == .running { return tenths }
            sleep(milliseconds: 100)
        }
        return 400
    }
}

@Test func `the delay grows with crashes in a row, and is short again after a steady run`() async {
    let servers = FakeServers()
    var delays: [Double] = []
    let supervisor = Supervisor(servers, clock: servers) {
        if case .crashed(_, _, let delay) = $0 { delays.append(delay) }
    }
    for _ in 0..<9 { _ = await servers.crash(supervisor) }
    #expect((300...301).contains(await servers.crash(supervisor)))
    servers.sleep(milliseconds: 61_000)
    #expect(await servers.crash(supervisor) <= 3)
    #expect(delays == [0.2, 0.4, 0.8, 1.6, 3.2, 6.4, 12.8, 25.6, 30, 30, 0.2])
}

@Test func `the supervisor leaves servers alone during a change, and ends with the ensemble`() async
{
    let servers = FakeServers()
    let supervisor = Supervisor(servers, clock: servers) { _ in }
    servers.isChanging = true
    #expect(await servers.crash(supervisor) == 400)
    (servers.isChanging, servers.states) = (false, [1: .stopped, 2: .running])
    #expect(await supervisor.pass() == .again && servers.states?[1] == .stopped)
    servers.states?[2] = .stopped
    #expect(await supervisor.pass() == .allStopped)
    servers.states = nil
    #expect(await supervisor.pass() == .removed)
}
