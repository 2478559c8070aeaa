// Brings the files of a purged ensemble back. Nothing here replaces or deletes other files.

package import Messages
import ServerHosts
import Specs
import Storage
import SystemCalls

extension PurgedEnsemble {
    /// Moves all files back to their places, and starts no server.
    ///
    /// If a newer ensemble has the name, `makeRoom` must set it aside. All checks come before that.
    ///
    /// - Returns: One line for each host that does not answer, and so keeps its files aside.
    package func undo(makeRoom: (ManagedEnsemble) throws -> Void) throws -> [String] {
        try exclusively { try $0.bringBack(makeRoom) }
    }

    /// Returns a purged ensemble whose files have come back, and are still in their places.
    package static func returned(_ id: String, in home: EnsembleHome) -> PurgedEnsemble? {
        let notes: [Note] = home.names.compactMap {
            JSONFile.value(try? LauncherFile.text("\(home.folder($0).path)/\(returnName(id))"))
        }
        return notes.first.map { PurgedEnsemble(id, $0, in: home.path) }
    }

    /// Records that the ensemble runs as before the purge, so that a second undo starts nothing.
    package func finishReturn() {
        var finished = note
        finished.isWhole = false
        try? LauncherFile.write(
            JSONFile.text(finished), to: "\(folder.path)/\(Self.returnName(id))")
    }

    private static func returnName(_ id: String) -> String { "returned-\(id).json" }

    /// Moves the files of an ensemble back if a purge was killed before it took the launcher's folder.
    package static func undoInterrupted(of folder: EnsembleFolder, tell: (Message) -> Void) {
        for each in all(in: folder.home)
        where each.folder == folder && each.note.isWhole && !each.hasFolder {
            // A purge that still runs has the lock. After another failure, the next command tries again.
            let left = try? each.exclusively { $0.hasFolder ? nil : try $0.bringBack { _ in } }
            guard let left else { continue }
            tell("A purge of \(folder.name) was interrupted, and its files are back.")
            for line in left { tell(Message(line)) }
        }
    }

    private mutating func bringBack(_ makeRoom: (ManagedEnsemble) throws -> Void) throws -> [String]
    {
        guard note.isWhole else {
            throw LauncherError(
                "\(id) has only a part of the files of \(folder.name), so it cannot come back. To "
                    ++ "delete that part: \(run: .purged, id, "--delete")")
        }
        let away = try hostsAway()
        let (left, reached) = (
            note.outside.filter { away.contains($0.host) },
            note.outside.filter { !away.contains($0.host) }
        )
        let newer = try hasFolder && !folder.store.isGone ? ManagedEnsemble(folder) : nil
        try requireRoom(for: reached, after: newer)
        // From here on, files that expire could be a part of an ensemble that exists.
        note.terms.expiresMs = nil
        // An interrupted purge never expires, and its files must also come back on a full disk.
        if hasFolder { try save() }
        if let newer { try makeRoom(newer) }
        try putBack(reached)
        if hasFolder {
            // Only a second `--undo` needs this, and the disk may be full.
            try? LauncherFile.write(
                JSONFile.text(note), to: "\(path)/\(folder.name)/\(Self.returnName(id))")
            try Self.move(folder.name, from: path, to: home, in: POSIXFileSystem())
        }
        guard !left.isEmpty else {
            try forget()
            return []
        }
        note.isWhole = false
        try save()
        return left.map {
            "\($0.host) does not answer, so its files stay in \($0.aside(id)). Its server will get "
                + "the data from the others."
        }
    }

    /// Returns the hosts that do not answer; throws unless the others have a majority, and so all writes.
    private func hostsAway() throws -> Set<String> {
        let servers = ServerFolder.all(of: spec, in: folder.path).filter(\.host.isRemote)
        servers.connect()
        let away = servers.filter { $0.host.problem != nil }
        let voters = servers.count { !$0.server.isObserver }
        guard away.isEmpty || away.count(where: { !$0.server.isObserver }) * 2 < voters else {
            throw LauncherError(
                .unreachable,
                (["too few hosts of \(folder.name) answer, so nothing was changed:"]
                    + away.compactMap(\.host.problem)).joined(separator: "\n  "))
        }
        return Set(away.map(\.server.host))
    }

    /// Throws if other files than those of `newer` have a place that is needed.
    private func requireRoom(for outside: [OutsideFiles], after newer: ManagedEnsemble?) throws {
        newer?.servers.connect()
        if let problems = newer?.unreachable(), !problems.isEmpty {
            throw LauncherError(
                .unreachable,
                (["the newer \(folder.name) cannot be stopped, so nothing was changed:"] + problems)
                    .joined(separator: "\n  "))
        }
        let leaving = try newer?.outsideFiles().found ?? []
        var taken = newer == nil && hasFolder && FileStatus(folder.path) != nil ? [folder.path] : []
        for files in outside
        where !leaving.contains(where: { $0.host == files.host && $0.directory == files.directory })
        {
            let fileSystem = try files.place(in: spec, of: folder).fileSystem
            taken += try files.present(in: files.aside(id), of: fileSystem)
                .filter(files.present(in: files.directory, of: fileSystem).contains)
                .map { shown("\(files.directory)/\($0)", of: files) }
        }
        guard !taken.isEmpty else { return }
        throw LauncherError(
            "other files have the place of \(folder.name), so nothing was changed: "
                + "\(taken.joined(separator: ", ")). Stop the servers that use them, move them away, "
                + "and type the same again")
    }

    /// Moves those of these files back that are aside.
    func putBack(_ outside: [OutsideFiles]) throws {
        for files in outside.reversed() {
            let (fileSystem, aside) = (
                try files.place(in: spec, of: folder).fileSystem, files.aside(id)
            )
            guard try fileSystem.exists(aside) else { continue }
            for name in try files.present(in: aside, of: fileSystem).reversed() {
                try Self.move(name, from: aside, to: files.directory, in: fileSystem)
            }
            if try fileSystem.list(aside).isEmpty {
                try FileTree.removeIfThere(aside, of: fileSystem)
            }
        }
    }

    private static func move(
        _ name: String, from aside: String, to directory: String, in fileSystem: any FileSystem
    ) throws {
        guard try !fileSystem.exists("\(directory)/\(name)") else {
            throw LauncherError(
                "\(directory)/\(name) has appeared meanwhile. Move it away, and type the same again"
            )
        }
        try SetAside.move("\(aside)/\(name)", into: directory, as: name, in: fileSystem)
    }
}
