import Storage
import SystemCalls
import Testing

@testable import ServerHosts

/// Whether a server that was told to end is really gone.
@Suite struct LockHoldersTests {
    @Test(.enabled(if: OwnMachine.isLinux, "only Linux shows such a process as ended"))
    func `a process runs until its last thread has ended`() throws {
        let script = """
            import ctypes, threading, time
            threading.Thread(target=time.sleep, args=(600,)).start()
            ctypes.CDLL(None).pthread_exit(None)
            """
        let pid = try Processes.spawn("/usr/bin/env", ["python3", "-c", script], [])
        defer { try? Signal.kill.send(to: pid) }
        while try !#require(KernelFile.text("/proc/\(pid)/stat")).contains(") Z ") {
            MonotonicClock.sleep(milliseconds: 10)
        }
        #expect(LockHolders.member(ofGroup: pid) == pid)
    }
}
