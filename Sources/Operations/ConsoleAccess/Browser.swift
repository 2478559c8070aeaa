package import Ensembles
import Formats
import ServerHosts
internal import SystemCalls

/// The browser of this user.
package enum Browser {
    /// Seconds after which the program that opens a browser has succeeded, or is the browser itself.
    private static let timeout = 3.0

    /// Opens a console with the operator's credential; returns false if there is no browser.
    ///
    /// Other users can see the command line of a browser. So the browser gets a file that only this
    /// user can read, and the file leads to the page.
    package static func openConsole(_ address: String, of folder: EnsembleFolder) throws -> Bool {
        let file = folder.path + "/console.html"
        let credential = try? folder.state.credential?.authentication
        try LauncherFile.write(page(to: address, as: credential), to: file)
        return open(file)
    }

    /// Returns a page that leads to the console, which takes the credential out of its address.
    static func page(to address: String, as credential: String?) -> String {
        let login = credential.map { "#login=\(PercentCoding.encode($0))" } ?? ""
        // In a script, a text may not contain the end of the script.
        let target = JSONValue.string(address + login).text.escaping(["<": "\\u003c"])
        return """
            <!doctype html>
            <meta charset="utf-8">
            <meta name="referrer" content="no-referrer">
            <title>Aviary</title>
            <script>location.replace(\(target))</script>

            """
    }

    /// Opens a file of this machine; returns false if there is no browser, or no screen for it.
    private static func open(_ file: String) -> Bool {
        #if canImport(Darwin)
            let program = "open"
        #else
            let program = "xdg-open"
            guard variable("DISPLAY") != nil || variable("WAYLAND_DISPLAY") != nil else {
                return false
            }
        #endif
        // The messages of a browser would disturb the output of this program.
        guard let nothing = try? Descriptor.open("/dev/null", .write) else { return false }
        defer { Descriptor.close(nothing) }
        guard
            let pid = try? Processes.spawn(
                "/usr/bin/env", [program, file], [(nothing, 1), (nothing, 2)])
        else { return false }
        let end = MonotonicClock.seconds() + timeout
        while MonotonicClock.seconds() < end {
            if let child = try? Processes.collect(pid) { return child.ending.code == 0 }
            MonotonicClock.sleep(milliseconds: 20)
        }
        return true
    }

    /// The address at which this user has reached this machine with ssh; nil without ssh.
    package static var remoteHost: String? {
        let parts = variable("SSH_CONNECTION")?.split(separator: " ") ?? []
        return parts.count == 4 ? String(parts[2]) : nil
    }

    private static func variable(_ name: String) -> String? {
        ProcessEnvironment[name].flatMap { $0.isEmpty ? nil : $0 }
    }
}
