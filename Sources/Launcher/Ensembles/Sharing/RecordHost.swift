import Messages
import ServerHosts
import Specs
import Storage

/// A host of `runtime: ssh`, as a place for the record and for the locks of all launchers.
struct RecordHost: Sendable {
    let name: String
    let remote: SSHHost
    /// The ensemble's folder there.
    let home: String
    /// The number of its voting servers.
    let votes: Int

    /// Connects to the hosts of a spec; all launchers get them in the same order.
    static func all(of spec: EnsembleSpec?, in folder: EnsembleFolder) -> [RecordHost] {
        guard let spec, spec.runtime == .ssh else { return [] }
        let servers = ServerFolder.all(of: spec, in: folder.path)
        servers.connect()
        return Dictionary(grouping: servers, by: \.server.host).compactMap { name, own in
            (own[0].host as? SSHHost).map {
                RecordHost(
                    name: name, remote: $0, home: own[0].ensemblePath,
                    votes: own.count { !$0.server.isObserver })
            }
        }.sorted { $0.name < $1.name }
    }

    static func all(in folder: EnsembleFolder) throws -> [RecordHost] {
        all(of: try folder.state.spec, in: folder)
    }

    var answers: Bool { remote.problem == nil }
    var hasEnsemble: Bool { (try? remote.fileSystem.exists(home)) ?? false }

    func path(_ name: String) -> String { "\(home)/record/\(name)" }

    func read() throws -> String? {
        do {
            return try SealedRecord.text(in: path(SealedRecord.fileName), of: remote.fileSystem)
        } catch let error as StorageError {
            // Otherwise an older record could replace this one.
            guard error.code != .permission else {
                throw LauncherError(
                    .wrong,
                    "this login may not read the record on \(name). Write 'sudo: true' under ssh into the spec, "
                        ++ "then type: \(run: .attach, "SPEC", "--key", "FILE")")
            }
            return nil
        }
    }

    /// Saves a record; returns the reason if that fails.
    ///
    /// `isFirst`: `read` has found no record here. One that it could not read may be the newest, and stays.
    func write(_ record: String, isFirst: Bool) -> String? {
        do {
            // Otherwise a purged ensemble would get a folder again.
            guard hasEnsemble else { return remote.problem ?? "\(name) has no \(home)" }
            if isFirst,
                SealedRecord(
                    try LauncherFile.text(path(SealedRecord.fileName), in: remote.fileSystem))
                    != nil
            {
                return "\(name):\(path(SealedRecord.fileName)) could not be read a moment ago"
            }
            try LauncherFile.makeDirectory(home + "/record", in: remote.fileSystem)
            try LauncherFile.write(record, to: path(SealedRecord.fileName), in: remote.fileSystem)
            return nil
        } catch { return "\(name):\(path(SealedRecord.fileName)) \(error.message)" }
    }
}

extension [RecordHost] {
    var votes: Int { reduce(0) { $0 + $1.votes } }

    /// Whether at least half of the voters are on hosts that answer; true for one machine.
    ///
    /// Half is enough because a joining server counts, so a change can end after the loss of its host.
    var areEnough: Bool { filter(\.answers).votes * 2 >= votes }
}
