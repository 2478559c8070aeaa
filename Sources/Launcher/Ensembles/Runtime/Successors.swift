// The new servers that attempts of a recovery have prepared. A later attempt can need other ones.

internal import ServerHosts
package import Specs
internal import Storage

extension EnsembleFolder {
    private var successorsPath: String { path + "/successors" }

    /// The servers that a recovery has begun to prepare.
    package var successors: [ServerSpec] {
        let bytes = (try? AtomicFile.read(successorsPath, in: POSIXFileSystem())) ?? nil
        guard let bytes else { return [] }
        return EnsembleRecord.spec(String(decoding: bytes, as: UTF8.self), name: name).servers
    }

    /// Adds new servers of an ensemble to `successors`, before they get any file.
    package func noteSuccessors(_ servers: [ServerSpec], of spec: EnsembleSpec) throws {
        var all = spec
        all.servers = successors.filter { old in !servers.contains { $0.id == old.id } } + servers
        try LauncherFile.write(EnsembleRecord.text(of: all), to: successorsPath)
    }

    /// Notes that each of `successors` is a member, or was put aside.
    package func forgetSuccessors() throws {
        let fileSystem = POSIXFileSystem()
        if try fileSystem.exists(successorsPath) { try fileSystem.remove(successorsPath) }
    }
}
