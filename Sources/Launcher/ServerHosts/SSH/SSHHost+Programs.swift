// The program of `roll --binary`. If this machine does not have that file, the hosts' copies stand for it.

import AviaryJute
package import Messages
import Specs
import Storage
import SystemCalls

extension ServerFolder {
    /// Has two lines: the path of the program on the launcher's machine, and on the host.
    fileprivate var programNotePath: String { path + "/program" }

    /// A host's copy of this server's program.
    fileprivate var keptProgram: (owner: ServerFolder, path: String)? {
        for owner in [self] + ServerFolder.all(of: spec, in: launcherPath) {
            let note = (try? LauncherFile.text(owner.programNotePath, in: owner.fileSystem)) ?? ""
            let lines = note.split(separator: "\n").map(String.init)
            guard lines.count == 2, lines[0] == server.binary else { continue }
            let size = try? owner.fileSystem.open(lines[1], .read).size()
            if size == HostProgram.size(of: lines[1]) { return (owner, lines[1]) }
        }
        return nil
    }

    /// Throws if the server could not start again, because its program is gone.
    package func requireProgram() throws(LauncherError) {
        guard spec.runtime != .docker, let binary = server.binary,
            spec.runtime == .ssh ? FileStatus(binary) == nil : !Files.may(.execute, binary),
            keptProgram == nil
        else { return }
        throw LauncherError(
            "server \(server.id) was not stopped, because its program \(binary) is gone, or cannot be executed. Put it back, "
                ++ "or name another one: \(run: .roll, "--binary", "PROGRAM")")
    }
}

extension SSHHost {
    /// Copies the program of a server to the host if it is not there, and returns its path on the host.
    func installProgram(of folder: ServerFolder) throws -> String {
        let path = folder.server.binary ?? settings.binary ?? SSHHost.ownProgram
        var program = HostProgram(path, settings)
        let kept = FileStatus(path) == nil ? folder.keptProgram : nil
        if let name = kept?.path.split(separator: "/").last {
            program.path = folder.launcherPath + "/program.tmp"
            program.remotePath = "\(settings.directory)/bin/\(name)"
        }
        if try !fileSystem.exists(program.remotePath)
            || fileSystem.open(program.remotePath, .read).size()
                != HostProgram.size(of: program.remotePath)
        {
            defer { if kept != nil { try? Files.removeFile(program.path) } }
            if let kept {
                try SSHHost.fetch(kept.path, from: kept.owner.fileSystem, to: program.path)
            }
            try program.put(on: host, HostConnection.ssh(host, settings))
        }
        if folder.server.binary != nil {
            try LauncherFile.write(
                "\(path)\n\(program.remotePath)\n", to: folder.programNotePath, in: fileSystem)
        }
        return program.remotePath
    }

    private static func fetch(_ path: String, from remote: any FileSystem, to local: String) throws
    {
        let (source, copy) = try (remote.open(path, .read), POSIXFileSystem().open(local, .replace))
        var offset: Int64 = 0
        while case let piece = try source.read(at: offset, count: 1 << 20), !piece.isEmpty {
            try copy.write(piece.rawSpan, at: offset)
            offset += Int64(piece.count)
        }
    }
}
