// The ensembles on this machine, and the one that a command means if it names none.

internal import Configuration
import Formats
package import Messages
package import ServerHosts
package import Specs
internal import Storage
import SystemCalls

/// The folder that contains all ensembles.
package struct EnsembleHome: Sendable {
    /// The absolute path.
    package let path: String

    /// Uses the given directory, or else `$AVIARY_HOME`, or else the platform's folder for state.
    package init(_ directory: String? = nil) {
        let chosen = directory ?? EnsembleHome.variable("AVIARY_HOME") ?? EnsembleHome.standard
        // The path must be absolute: servers start in another directory than the one where commands
        // are typed.
        path = Files.absolute(chosen)
    }

    private static var standard: String {
        let user = variable("HOME") ?? homeOfAccount
        #if canImport(Darwin)
            return user + "/Library/Application Support/aviary"
        #else
            return (variable("XDG_STATE_HOME") ?? user + "/.local/state") + "/aviary"
        #endif
    }

    /// The home of a process without `HOME`, such as a service; /tmp only if it has ensembles already.
    private static var homeOfAccount: String {
        let user = OwnProcess.effectiveUser
        // Another user could have made these folders, or a link to a folder of this user.
        let isOwn = ["", "/state", "/state/aviary"].allSatisfy {
            FileStatus("/tmp/.local" + $0, followingLink: false)?.owner == user
        }
        if isOwn { return "/tmp" }
        return UserAccount(id: user)?.home ?? ""
    }

    private static func variable(_ name: String) -> String? {
        ProcessEnvironment[name].flatMap { $0.isEmpty ? nil : $0 }
    }

    /// The names of the existing ensembles, ascending.
    package var names: [String] {
        let fileSystem = POSIXFileSystem()
        let all = (try? fileSystem.list(path)) ?? []
        return all.filter { (try? folder($0).store.exists()) ?? false }.sorted()
    }

    /// Returns the folder of an ensemble, which may not exist yet.
    package func folder(_ name: String) -> EnsembleFolder { EnsembleFolder(name, home: path) }

    /// Returns the server that listens on a port, of another ensemble beside this one.
    package static func holder(of port: Int, beside own: EnsembleFolder) -> PortHolder? {
        let home = EnsembleHome(own.home)
        for other in home.names where other != own.name {
            let found = (try? home.folder(other).state)?.serverFolders.first {
                $0.server.ports.all.contains(port) && ServerProcess($0).pid != nil
            }
            if let found { return PortHolder(server: found.server.id, of: other) }
        }
        return nil
    }

    // This name is free: names of ensembles never begin with a dot.
    private var currentPath: String { path + "/.current" }

    /// The default ensemble, which `aviary use` has chosen; nil if it does not exist any more.
    package var current: String? {
        guard let name = LauncherFile.firstLine(currentPath) else { return nil }
        return names.contains(name) ? name : nil
    }

    /// The former default ensemble, if it is gone and no other one was chosen since.
    package var lostCurrent: String? { current == nil ? LauncherFile.firstLine(currentPath) : nil }

    /// Forgets such a default.
    package func forgetLostCurrent() {
        if lostCurrent != nil { try? Files.removeFile(currentPath) }
    }

    /// Makes an ensemble the default.
    package func use(_ name: String) throws {
        try LauncherFile.write("\(name)\n", to: currentPath)
    }

    /// Returns the named ensemble, or else the default one, or else the only one.
    ///
    /// `file` is the spec that contains the name, if there is one.
    package func find(
        _ name: String?, namedIn file: String? = nil
    ) throws(LauncherError) -> EnsembleFolder {
        try checkReadable()
        let all = names
        if let name {
            guard all.contains(name) else {
                try checkOthers(name)
                try checkPurged(name)
                throw unknown(name, among: all, file)
            }
            return folder(name)
        }
        try checkChoice()
        if let chosen = current ?? (all.count == 1 ? all.first : nil) { return folder(chosen) }
        guard !all.isEmpty else {
            try checkOthers(nil)
            try checkPurged(nil)
            throw LauncherError(
                .unreachable,
                "there is no ensemble in \(path). To start one: '\(run: .up)'. If your "
                    ++ "ensembles are in another folder, add --dir DIR or set AVIARY_HOME")
        }
        throw LauncherError(
            .misused,
            "there are several ensembles (\(all.joined(separator: ", "))). Add --ensemble "
                ++ "NAME, or choose a default one: '\(run: .use, "NAME")'")
    }

    /// Returns the ensemble of a spec file; the error says so if only its hosts have it.
    package func find(_ name: String, of spec: EnsembleSpec, at file: String) throws
        -> EnsembleFolder
    {
        do { return try find(name, namedIn: file) } catch {
            try Adoption(folder(name)).requireKnown(spec, file: ShellWord.quoted(file))
            throw error
        }
    }

    /// Throws if an error of the disk hides the default or an ensemble, so that another one would count.
    private func checkChoice() throws(LauncherError) {
        let names = (try? POSIXFileSystem().list(path)) ?? []
        for name in names {
            do throws(StorageError) {
                _ = try folder(name).store.exists()
                if name == ".current" { _ = try LauncherFile.text(currentPath) }
            } catch {
                // The files of another user are not meant.
                if error.code == .permission { continue }
                throw LauncherError(
                    "\(error.path) \(error.message), so the default ensemble is not known. Add "
                        + "--ensemble NAME")
            }
        }
    }

    /// Throws if the folder of all ensembles cannot be read: it may still contain ensembles.
    package func checkReadable() throws(LauncherError) {
        do throws(StorageError) {
            _ = try POSIXFileSystem().list(path)
        } catch {
            if error.code == .notFound { return }
            throw LauncherError(
                "the folder of all ensembles, \(path), \(error.message). To see what it is: 'ls "
                    + "-ld \(path)'. To use another folder, add --dir DIR or set AVIARY_HOME")
        }
    }

    /// Throws if such an ensemble exists, but belongs to another user, and only that user may read
    /// it.
    package func checkOthers(_ name: String?) throws(LauncherError) {
        let fileSystem = POSIXFileSystem()
        let closed = ((try? fileSystem.list(path)) ?? []).filter { each in
            guard name == nil || name == each else { return false }
            do throws(StorageError) { _ = try folder(each).store.exists() } catch {
                return error.code == .permission
            }
            return false
        }
        guard let first = closed.first else { return }
        throw LauncherError(
            "ensemble \(first) belongs to another user, and you may not read its folder. To see "
                + "the user: 'ls -ld \(path)/\(first)'. Type the same as that user, or with sudo")
    }

    /// Throws if such an ensemble was purged, and can still come back.
    private func checkPurged(_ name: String?) throws(LauncherError) {
        let all = PurgedEnsemble.all(in: path).filter(\.canBeUndone)
        guard let last = all.last(where: { name == nil || $0.folder.name == name }) else { return }
        let own = last.folder.name
        throw LauncherError(
            .unreachable,
            "there is no ensemble \(name.map { $0 + " " } ?? "")in \(path): \(own) was purged. To bring "
                ++ "it back: '\(run: .purged, last.id, "--undo")'")
    }

    private func unknown(
        _ name: String, among all: [String], _ file: String?
    ) -> LauncherError {
        if let file {
            return LauncherError(
                .unreachable,
                "there is no ensemble \(name) in \(path). Start it: "
                    ++ "\(run: .up, ShellWord.quoted(file))"
            )
        }
        guard !all.isEmpty else {
            return LauncherError(
                .unreachable,
                "there is no ensemble \(name) in \(path), nor any other. "
                    ++ "'\(run: .up, "--ensemble", name)' starts it")
        }
        let hint = NearestWord.of(name, in: all).map { " Did you mean \($0)?" } ?? ""
        return LauncherError(
            .unreachable,
            "there is no ensemble \(name) in \(path), only "
                ++ "\(all.joined(separator: ", ")).\(hint) '\(run: .ls)' lists them")
    }
}
