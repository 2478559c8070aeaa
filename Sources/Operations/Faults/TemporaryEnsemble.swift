package import Ensembles
package import GuardedCommands
import Messages
import ServerHosts
import Storage
import SystemCalls

/// An ensemble in a folder of its own, which exists only as long as this process.
///
/// A second process waits for the end of this one, and then stops the servers and deletes their data.
/// So nothing is left, even if this process is killed. If the second process is killed, this one cleans up.
package struct TemporaryEnsemble {
    private let context: GuardContext
    let home: EnsembleHome
    /// The process that waits for the end.
    private let cleaner: Int32
    /// The descriptor whose end the cleaner waits for.
    private let life: CInt

    static let name = "test"
    private static let prefix = "aviary-test-"

    /// Whether an ensemble is that of a test.
    package static func owns(_ folder: EnsembleFolder) -> Bool {
        folder.name == name && folder.home.split(separator: "/").last?.hasPrefix(prefix) == true
    }

    /// Creates the folder and the cleaner.
    init(_ context: GuardContext) throws {
        self.context = context
        let folder = Files.temporaryFolder
        do {
            home = EnsembleHome(
                try Files.makeUniqueDirectory("\(Files.absolute(folder))/\(Self.prefix)"))
        } catch {
            throw LauncherError(
                "no folder can be created in \(folder): \(error). Set TMPDIR to "
                    + "a folder where you may write")
        }
        let pipe: (read: CInt, write: CInt)
        do { pipe = try Descriptor.makePipe() } catch {
            throw LauncherError("no pipe can be created: \(error)")
        }
        defer { Descriptor.close(pipe.read) }
        life = pipe.write
        let program = context.program()
        do {
            cleaner = try Processes.spawn(
                program, ["test", "--clean-up", home.path], [(pipe.read, 0)])
        } catch {
            throw LauncherError("\(program): \(error)")
        }
    }

    /// Removes everything, and returns when it is gone.
    func remove() {
        Descriptor.close(life)
        // While the command runs, other code can see the end of a cleaner that was killed.
        if (try? Processes.collect(cleaner, waiting: true))?.ending != .exited(status: 0) {
            TemporaryEnsemble.removeAll(in: home.path, context)
        }
    }

    /// The work of the cleaner: waits until its input ends, and removes the ensemble in `path`.
    package static func cleanUp(_ path: String, _ context: GuardContext) {
        OwnProcess.setName("test-cleaner")
        while (try? Descriptor.read(Descriptor.standardInput, count: 1))?.isEmpty == false {}
        removeAll(in: path, context)
    }

    private static func removeAll(in path: String, _ context: GuardContext) {
        let home = EnsembleHome(path)
        // The other process may have been killed between the start of two servers.
        for _ in 0..<3 {
            let folder = home.folder(name)
            guard let spec = try? folder.state.spec,
                let ensemble = try? ManagedEnsemble(spec, in: folder, binary: context.program())
            else { break }
            if (try? ensemble.stop()) != nil { break }
        }
        // Test tools delete folders of their own, and may have been faster.
        LocalServer.killAll(below: path)
        try? FileTree.remove(path, in: POSIXFileSystem())
    }
}
