import Ensembles
import Messages
import ServerHosts
import ServerProbes
import Specs
import Storage
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// An ensemble in a folder of its own, which exists only as long as this process.
///
/// A second process waits for the end of this one, and then stops the servers and deletes their data.
/// So nothing is left, even if this process is killed. If the second process is killed, this one cleans up.
struct PassingEnsemble {
    let home: EnsembleHome
    /// The process that waits for the end.
    private let cleaner: pid_t
    /// The descriptor whose end the cleaner waits for.
    private let life: CInt

    static let name = "test"

    /// Creates the folder and the cleaner.
    init() throws {
        let place = unsafe getenv("TMPDIR").map { unsafe String(cString: $0) } ?? "/tmp"
        let letters = String(repeating: "X", count: 6)
        var template = Array("\(Program.absolute(place))/aviary-test-\(letters)".utf8CString)
        guard unsafe mkdtemp(&template) != nil else {
            throw LauncherError(
                "no folder can be created in \(place): \(Platform.text(of: errno)). Set TMPDIR to "
                    + "a folder where you may write")
        }
        home = EnsembleHome(
            String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self))
        var ends: [CInt] = [-1, -1]
        guard unsafe pipe(&ends) == 0 else {
            throw LauncherError("no pipe can be created: \(Platform.text(of: errno))")
        }
        let started = LocalProcess.spawn(
            Program.path, ["test", "--clean-up", home.path], adding: [], [(ends[0], 0)])
        _ = Platform.close(ends[0])
        guard started.failure == 0 else {
            throw LauncherError("\(Program.path): \(Platform.text(of: started.failure))")
        }
        (cleaner, life) = (started.pid, ends[1])
    }

    /// Removes everything, and returns when it is gone.
    func remove() {
        _ = Platform.close(life)
        var status: CInt = 0
        var ended: pid_t = -1
        repeat { ended = unsafe waitpid(cleaner, &status, 0) } while ended < 0 && errno == EINTR
        // While the command runs, other code can see the end of a cleaner that was killed.
        if ended != cleaner || status != 0 { PassingEnsemble.removeAll(in: home.path) }
    }

    /// The work of the cleaner: waits until its input ends, and removes the ensemble in `path`.
    static func cleanUp(_ path: String) {
        ProcessName.set("test-cleaner")
        var byte: [UInt8] = [0]
        while true {
            let count = Platform.read(0, &byte)
            if count == 0 || (count < 0 && errno != EINTR) { break }
        }
        removeAll(in: path)
    }

    private static func removeAll(in path: String) {
        let home = EnsembleHome(path)
        // The other process may have been killed between the start of two servers.
        for _ in 0..<3 {
            let folder = home.folder(name)
            guard let spec = (try? folder.load()) ?? nil,
                let ensemble = try? ManagedEnsemble(spec, in: folder, binary: Program.path)
            else { break }
            if (try? ensemble.stop()) != nil { break }
        }
        // Test tools delete folders of their own, and may have been faster.
        LocalServer.killAll(below: path)
        try? FileTree.remove(path, in: POSIXFileSystem())
    }
}
