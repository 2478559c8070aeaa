package import AviaryRecords
package import Configuration
package import Storage

/// Updates zoo.cfg and its dynamic files as Apache ZooKeeper does when reconfiguration is enabled:
/// the file of the version in force, the file of a proposed version, and a backup of the user's
/// file.
///
/// If the folder of zoo.cfg is not writable, the server continues: the files are then kept in the
/// data directory, and a log line says so. If that is not writable either, the server must stop.
package final class MembershipFiles {
    private let places: Places
    private let server: ServerID
    /// The settings that zoo.cfg keeps when it is rewritten.
    private var entries: [PropertiesFile.Entry]
    /// The content of zoo.cfg at the start, or after the last rewrite.
    private var knownText: [UInt8]
    private let fileSystem: any FileSystem
    private let report: (LogLevel, String) -> Void
    private var current: Membership
    private var isInData = false
    /// Whether a reconfiguration has closed the client port without TLS that zoo.cfg had at the
    /// start.
    private var isPlainPortClosed = false

    /// Creates the files of a server that is starting.
    ///
    /// `path` and `text`: the place and the content of zoo.cfg. `membership`: the members that
    /// follow from zoo.cfg and the files next to it.
    package init(
        _ path: String, text: [UInt8], _ configuration: ServerConfiguration,
        server: ServerID, membership: Membership, in fileSystem: any FileSystem,
        report: @escaping (LogLevel, String) -> Void
    ) {
        self.places = Places(path, configuration)
        self.server = server
        self.entries = configuration.entries
        self.knownText = text
        self.current = membership
        self.fileSystem = fileSystem
        self.report = report
        // The process before this one may have ended between a rename and its sync. A folder that
        // cannot be synced has no such file: `committed` then writes into the data directory.
        try? fileSystem.syncDirectory(AtomicFile.parent(of: path))
        if configuration.dynamicConfigFile == nil { backUp(text) }
    }

    /// Saves the user's original file before it is first rewritten.
    private func backUp(_ text: [UInt8]) {
        attempt { () throws(StorageError) in try write(settings: text, to: places.backup) }
    }

    private func write(settings text: [UInt8], to path: String) throws(StorageError) {
        let isPrivate = PropertiesFile(FileText.decode(text)).hasPassword
        try AtomicFile.write(text, to: path, in: fileSystem, isPrivate: isPrivate)
    }

    /// Saves a proposed configuration, which may be in force at the next start.
    package func proposed(_ membership: Membership) {
        attempt { () throws(StorageError) in
            guard membership.version > current.version else { return try forgetProposed() }
            let text = Array(membership.text.utf8)
            do throws(StorageError) {
                try AtomicFile.write(text, to: places.proposed, in: fileSystem)
            } catch {
                try AtomicFile.write(text, to: places.proposedInData, in: fileSystem)
            }
        }
    }

    /// Saves a configuration that is in force.
    ///
    /// Throws if no place is writable.
    ///
    /// A server that joins starts with its own configuration, which contains the server itself. The
    /// configuration of the ensemble does not contain it yet, and with that one the server could
    /// not start again.
    package func committed(_ membership: Membership) throws(StorageError) {
        guard membership.version > current.version else { return }
        if current.version == 0, membership.member(server) == nil { return }
        let path = places.committed(membership.version)
        do throws(StorageError) {
            try write(membership, to: path)
            try rewriteConfiguration(membership, naming: path)
        } catch {
            try writeInData(membership, insteadOf: path)
        }
        current = membership
        attempt { () throws(StorageError) in try forgetProposed() }
    }

    private func rewriteConfiguration(
        _ membership: Membership, naming path: String
    ) throws(StorageError) {
        let own = membership.member(server)
        if own?.hasClosedPlainPort(since: current.member(server)) == true {
            isPlainPortClosed = true
        } else if own?.client != nil {
            isPlainPortClosed = false
        }
        // An editor may be in the middle of saving the file.
        if let saved = try AtomicFile.read(places.configuration, in: fileSystem), saved != knownText
        {
            let edited = PropertiesFile(FileText.decode(saved))
            if edited["dataDir"] != nil { entries = edited.entries.map(\.escaped) }
        }
        let text = DynamicFile.rewrite(
            entries, dynamicFile: path, own: own, isPlainPortClosed: isPlainPortClosed)
        try write(settings: Array(text.utf8), to: places.configuration)
        knownText = Array(text.utf8)
    }

    /// Saves the members in the data directory, because the folder of zoo.cfg is not writable.
    ///
    /// Without this file the next start would contact former members, which may be gone
    /// permanently. A quorum acknowledges writes after a reconfiguration only if the change is on
    /// its disks.
    private func writeInData(
        _ membership: Membership, insteadOf path: String
    ) throws(StorageError) {
        let inData = places.committedInData(membership.version)
        do throws(StorageError) {
            try write(membership, to: inData)
        } catch {
            report(
                .error,
                "Cannot save the members of version \(Zxid(membership.version).hex), neither "
                    + "to \(path) nor to \(inData): the server exits, because its next start "
                    + "would not know them")
            throw error
        }
        if !isInData {
            report(
                .warning,
                "The folder of \(places.configuration) is not writable: the members are saved in "
                    + inData)
        }
        isInData = true
    }

    private func write(_ membership: Membership, to path: String) throws(StorageError) {
        try AtomicFile.write(
            Array(DynamicFile.text(of: membership).utf8), to: path, in: fileSystem)
    }

    private func forgetProposed() throws(StorageError) {
        for path in [places.proposed, places.proposedInData]
        where try fileSystem.exists(path) {
            try fileSystem.remove(path)
        }
    }

    private func attempt(_ step: () throws(StorageError) -> Void) {
        do throws(StorageError) { try step() } catch {
            report(.warning, String(describing: error))
        }
    }
}

extension MembershipFiles {
    /// The paths of the files, and functions that read them.
    package struct Places {
        /// The path of zoo.cfg.
        let configuration: String
        private let data: String

        /// Returns the places for the zoo.cfg at this path, with these settings.
        package init(_ configuration: String, _ settings: ServerConfiguration) {
            self.configuration = configuration
            self.data = settings.dataDirectory
        }

        var backup: String { configuration + ".bak" }
        var proposed: String { configuration + ".dynamic.next" }
        var proposedInData: String { data + "/zoo.cfg.dynamic.next" }

        func committed(_ version: Int64) -> String {
            DynamicFile.path(beside: configuration, version: version)
        }

        func committedInData(_ version: Int64) -> String {
            DynamicFile.path(beside: data + "/zoo.cfg", version: version)
        }

        /// Returns the members of the highest version in the data directory.
        ///
        /// - Throws: also if that file cannot be read. An older file lists former voters, and a
        ///   server that used it could elect a leader that the other servers do not accept.
        package func newestInData(
            in fileSystem: any FileSystem
        ) throws(StorageError) -> (path: String, members: Membership)? {
            guard try fileSystem.exists(data) else { return nil }
            let versions = try fileSystem.list(data).filter { $0.hasPrefix("zoo.cfg.dynamic.") }
                .map { DynamicFile.version(ofFile: $0) }.filter { $0 > 0 }
            for version in versions.sorted(by: >) {
                let path = committedInData(version)
                guard let bytes = try AtomicFile.read(path, in: fileSystem) else { continue }
                let text = String(decoding: bytes, as: UTF8.self)
                let members: Membership
                do throws(ConfigurationProblem) {
                    members = try DynamicFile.parse(text, file: path)
                } catch {
                    throw Places.unreadable(path, error.message)
                }
                guard !members.voters.isEmpty else {
                    throw Places.unreadable(path, "no server votes")
                }
                return (path, members)
            }
            return nil
        }

        private static func unreadable(_ path: String, _ reason: String) -> StorageError {
            StorageError(
                .damaged, "does not list the members: \(reason)", path: path,
                advice: "copy the lines server.N=… into this file that another server shows for"
                    + " 'get /zookeeper/config', without the version")
        }

        /// Returns the last proposed membership.
        ///
        /// Returns nil if the file cannot be read, because the log contains the proposal too.
        package func proposed(in fileSystem: any FileSystem) throws(StorageError) -> Membership? {
            var newest: Membership?
            for path in [proposed, proposedInData] {
                guard let bytes = try AtomicFile.read(path, in: fileSystem),
                    let membership = try? Membership(text: bytes)
                else { continue }
                if membership.version > newest?.version ?? 0 { newest = membership }
            }
            return newest
        }
    }
}
