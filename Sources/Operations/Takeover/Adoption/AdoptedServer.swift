// The host's side of `aviary adopt`. `EnsembleAdoption` asks the questions.

import AviaryRecords
import Configuration
import Messages
import Runtimes
import ServerHosts
import ServerProbes
import Storage
import SystemCalls

/// A server of this host that moves between its former start and the launcher.
///
/// Its record exists from before the first change until after the last one of the way back. Each step can be
/// repeated.
struct AdoptedServer {
    /// The ensemble's folder on this host.
    let ensemble: String
    let id: Int
    let place: ProbeAddress

    static func recordPath(_ ensemble: String, _ id: Int) -> String { "\(ensemble)/adopted-\(id)" }

    private var recordPath: String { Self.recordPath(ensemble, id) }

    /// Returns the file by which a takeover finds the record.
    private static func pointer(_ port: Int) -> String { TakeoverRecord.path(port) + ".adopted" }

    static func requireNone(at port: Int) throws(LauncherError) {
        guard let record = LauncherFile.firstLine(pointer(port)), FileStatus(record) != nil else {
            return
        }
        throw LauncherError(
            "the launcher has adopted it. First type: \(run: .adopt, "--back")" as Message)
    }

    static func answer(_ words: [String]) throws -> HostMessage? {
        guard words.count == 5, words[0].hasPrefix("adopt-"), let id = Int(words[2]),
            let port = Int(words[4])
        else { return nil }
        let server = AdoptedServer(
            ensemble: words[1], id: id, place: ProbeAddress(host: words[3], port: port))
        let lock = try TakeoverLock(port: port, isCreating: words[0] != "adopt-look")
        return try withExtendedLifetime(lock) {
            switch words[0] {
            case "adopt-look": return try server.look().message
            case "adopt-leave": try server.leave()
            case "adopt-return": try server.comeBack()
            default: return nil
            }
            return HostMessage(words: ["ok"])
        }
    }

    /// Returns how the server was started before the adoption.
    private func former() throws -> (record: TakeoverRecord, image: ProcessImage) {
        if let record = TakeoverRecord(file: recordPath), let image = record.image {
            return (record, image)
        }
        let server = try ReplaceableServer(at: place)
        guard let configuration = server.configuration else {
            throw LauncherError(
                "it runs in a container, and the launcher adopts only services and processes")
        }
        guard let pid = server.pid else { throw LauncherError("it does not run. Start it first") }
        guard server.product == .aviary else {
            throw LauncherError(
                "it is Apache ZooKeeper's. First type: \(run: .takeover, "HOST:PORT,…", "--services")"
                    as Message)
        }
        // An earlier release cannot lead while only some servers have reconfig.
        guard
            try InstalledProgram().isRunning(in: pid)
                || InstalledProgram.title(of: pid) == InstalledProgram.title(of: OwnProcess.id)
        else {
            throw LauncherError(
                "it runs Aviary \(InstalledProgram.title(of: pid)). First give it this version: repeat the takeover, or upgrade its package"
            )
        }
        var unit: String?
        if case .unit(let takeover) = server.way { unit = takeover.unit }
        guard let image = ProcessImage(of: pid),
            SystemdService.isThere || unit == nil && image.user == OwnProcess.user
        else {
            throw LauncherError(
                "this login cannot run it as its present user. Log in as root, or add --sudo. Without systemd, log in as that user"
            )
        }
        if let parent = ServerStarter(of: pid).parents.first {
            throw LauncherError(
                "\(parent.title) has started it, and may start it again. Stop that process first")
        }
        return (TakeoverRecord(configuration: configuration, image: image, unit: unit), image)
    }

    /// Returns the user of the launcher's unit; nil for that of the login.
    private func user(of image: ProcessImage) throws -> String? {
        guard image.user != OwnProcess.user else { return nil }
        guard let account = UserAccount(id: image.user) else {
            throw LauncherError("its user \(image.user) has no name on that host")
        }
        return account.name
    }

    private func look() throws -> FormerServer {
        let (record, image) = try former()
        var found = try FormerServer(record.configuration, of: image)
        found.user = try user(of: image)
        found.unit = record.unit
        guard FileStatus(recordPath) == nil else { return found }
        try SystemdService.requireLastingProcesses()
        for directory in found.directories {
            if let name = try DataIdentity.read(in: directory, of: POSIXFileSystem())?.ensemble {
                throw LauncherError("a launcher runs it already, as a server of \(name)")
            }
            guard let user = found.user, FileStatus(directory)?.owner != image.user else {
                continue
            }
            throw LauncherError(
                "\(directory) must belong to the server's user. Type on that host: chown \(user) \(directory)"
            )
        }
        if found.user != nil, let reason = ServiceUser.obstacle("\(ensemble)/\(id)", data: []) {
            throw LauncherError(reason)
        }
        return found
    }

    private func pid(of record: TakeoverRecord) -> Int32? {
        LocalServer.all(atClientPort: place.port).first {
            $0.configuration == record.configuration
        }?.pid
    }

    private func starts(_ record: TakeoverRecord) -> OldStarts {
        OldStarts(
            configuration: record.configuration, port: place.port, unit: record.unit,
            server: record.image)
    }

    /// Ends the former server, and all that would start it again.
    private func leave() throws {
        let (record, image) = try former()
        try LauncherFile.makeDirectory(ensemble, in: POSIXFileSystem())
        try LauncherFile.write(recordPath + "\n", to: Self.pointer(place.port))
        try LauncherFile.write(String(decoding: record.bytes, as: UTF8.self), to: recordPath)
        if let user = try user(of: image) { try ServiceUser.keep(user, for: ensemble) }
        try starts(record).retire()
        guard let unit = record.unit.map({ UnitTakeover(unit: $0) }) else {
            try pid(of: record).map(EndingProcess.init)?.end()
            // The old scripts must not signal a later process with that id.
            if let file = image.pidFile(record.configuration) {
                Self.overwrite(file, with: "", of: image)
            }
            return
        }
        try unit.dependants.remember()
        try unit.standIn(
            for: SystemdService(path: "\(ensemble)/\(id)", id: id).name, ending: pid(of: record))
        try unit.dependants.restart()
    }

    /// Starts the server as before; the launcher has stopped its own.
    private func comeBack() throws {
        guard let record = TakeoverRecord(file: recordPath), let image = record.image else {
            return
        }
        let isRunning = pid(of: record) != nil
        for directory in try FormerServer(record.configuration, of: image).directories
        where !isRunning {
            // The server writes the file again, without the launcher's name for the ensemble.
            try FileTree.removeIfThere(DataIdentity.path(in: directory), of: POSIXFileSystem())
        }
        if !starts(record).changed.isEmpty {
            try starts(record).disable(for: record.unit == nil ? image : nil) {
                try $0.text(image.words, like: image)
            }
        }
        if let unit = record.unit.map({ UnitTakeover(unit: $0) }) {
            try unit.dependants.remember()
            try unit.resume(isRunning: isRunning)
            try unit.dependants.restart()
        } else if !isRunning,
            let pid = image.start(logging: TakeoverRecord.path(place.port) + ".log"),
            let file = image.pidFile(record.configuration)
        {
            Self.overwrite(file, with: "\(pid)\n", of: image)
        }
        guard
            Attempts(seconds: 120, pause: 50).contains(where: { _ in
                ReplaceableServer.answers(place)
            })
        else {
            throw LauncherError(
                "it does not answer after its start from \(record.configuration). Its log says why")
        }
        try POSIXFileSystem().remove(recordPath)
    }

    /// Changes a file of the server's user, and follows no link.
    private static func overwrite(_ path: String, with text: String, of image: ProcessImage) {
        guard let descriptor = try? Descriptor.open(path, [.write, .noFollow, .nonBlocking]) else {
            return
        }
        defer { Descriptor.close(descriptor) }
        guard let file = FileStatus(descriptor: descriptor), file.kind == .file,
            file.owner == image.user
        else { return }
        Descriptor.overwrite(descriptor, with: text)
    }
}
