import ServerHosts
import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The browser of this user.
enum Browser {
    /// Seconds after which the program that opens a browser has succeeded, or is the browser itself.
    private static let patience = 3.0

    /// Opens a file of this machine; returns false if there is no browser, or no screen for it.
    static func open(_ file: String) -> Bool {
        #if canImport(Darwin)
            let program = "open"
        #else
            let program = "xdg-open"
            guard variable("DISPLAY") != nil || variable("WAYLAND_DISPLAY") != nil else {
                return false
            }
        #endif
        // The messages of a browser would disturb the output of this program.
        let nothing = Platform.open("/dev/null", O_WRONLY | O_CLOEXEC, 0)
        guard nothing >= 0 else { return false }
        defer { _ = Platform.close(nothing) }
        let (pid, failure) = LocalProcess.spawn(
            "/usr/bin/env", [program, file], adding: [], [(nothing, 1), (nothing, 2)])
        guard failure == 0 else { return false }
        let end = MonotonicClock.seconds() + patience
        while MonotonicClock.seconds() < end {
            var status: CInt = 0
            if unsafe waitpid(pid, &status, WNOHANG) == pid {
                return ProcessEnding(waitStatus: status).code == 0
            }
            MonotonicClock.sleep(milliseconds: 20)
        }
        return true
    }

    /// The address at which this user has reached this machine with ssh; nil without ssh.
    static var remoteHost: String? {
        let parts = variable("SSH_CONNECTION")?.split(separator: " ") ?? []
        return parts.count == 4 ? String(parts[2]) : nil
    }

    private static func variable(_ name: String) -> String? {
        guard let value = unsafe getenv(name) else { return nil }
        let text = unsafe String(cString: value)
        return text.isEmpty ? nil : text
    }
}
