// What `aviary clean` does for one server.

package import Formats
package import Messages
package import ServerHosts
import Specs
package import Storage

/// Makes room on the disks of a server, and only reads and deletes: there may be no byte free.
///
/// It deletes what a server with autopurge would (`SpacePurge`): files whose transactions a newer
/// snapshot has, and last of all what the server has cut off without an alarm. Other data that was set
/// aside can be the only copy, so it is only measured.
package struct DiskCleaning {
    /// With less free space, a server stops again at once.
    package static let freeBytesMin: Int64 = 1 << 20
    /// With less free space, a disk counts as full.
    static let suspectBytesMax: Int64 = 16 << 20
    /// The deepest level of a folder that is measured; links can form a loop.
    private static let depthMax = 6

    package let removedCount: Int
    package let freedBytes: Int64
    /// The free space of the fuller disk afterwards.
    package let freeBytes: Int64
    /// The directory on that disk.
    package let path: String
    /// The folders that were set aside, the largest first; none if deleting has made enough room.
    package private(set) var kept: [(path: String, bytes: Int64)] = []

    /// Whether the server can run again.
    package var hasRoom: Bool { freeBytes >= DiskCleaning.freeBytesMin }

    /// Cleans the directories of a server.
    ///
    /// `removed` and `purged` are folders with the files of former servers and of purged ensembles.
    package init(
        data: String, dataLog: String?, removed: String? = nil, purged: String? = nil,
        in fileSystem: any FileSystem
    ) throws(StorageError) {
        let directories = DataDirectories(data: data, dataLog: dataLog)
        let roots = dataLog.flatMap { $0 == data ? nil : [data, $0] } ?? [data]
        let purge = SpacePurge(directories, in: fileSystem, isOneDisk: roots.count == 1)
        let before = purge.size(of: .log) + purge.size(of: .snapshot)
        var count = 0
        // A server that has never started has no history.
        if try fileSystem.exists(directories.snapshots), try fileSystem.exists(directories.logs) {
            let newest = try DataFile.list(.snapshot, in: directories.snapshots, of: fileSystem)
                .last
            let size = newest.flatMap { try? fileSystem.size(of: $0.path) } ?? 0
            count = try purge.run(snapshotSize: size).removedCount
        }
        removedCount = count
        freedBytes = max(0, before - purge.size(of: .log) - purge.size(of: .snapshot))
        var least = (bytes: Int64.max, path: data)
        for root in roots {
            let bytes = try fileSystem.freeSpace(at: root)
            if bytes < least.bytes { least = (bytes, root) }
        }
        (freeBytes, path) = least
        guard count == 0 || freeBytes < DiskCleaning.suspectBytesMax else { return }
        kept = DiskCleaning.setAside(in: roots, removed: removed, purged: purged, fileSystem)
            .map { ($0, DiskCleaning.size(of: $0, fileSystem)) }.sorted { $0.1 > $1.1 }
    }

    /// Cleans the directories of one of the launcher's servers, on its host.
    package init(_ server: ServerFolder) throws(StorageError) {
        let home = server.ensemblePath.prefix(
            upTo: server.ensemblePath.lastIndex(of: "/") ?? server.ensemblePath.endIndex)
        try self.init(
            data: server.dataDirectory, dataLog: server.server.dataLogDir,
            removed: server.ensemblePath + "/removed",
            purged: "\(home)/\(PurgedEnsemble.folderName)", in: server.fileSystem)
    }

    private static func setAside(
        in roots: [String], removed: String?, purged: String?, _ fileSystem: any FileSystem
    ) -> [String] {
        func paths(in folder: String, _ prefixes: [String]) -> [String] {
            ((try? fileSystem.list(folder)) ?? []).filter { prefixes.contains(where: $0.hasPrefix) }
                .map { "\(folder)/\($0)" }
        }
        let own = roots.flatMap {
            paths(in: $0, ["before-", "removed-", "aviary-purged-"])
                + paths(in: $0 + "/version-2", [""]).filter { FormerHistory.Label(path: $0) != nil }
        }
        // Where the launcher keeps its state, that folder also has an empty file for each former id.
        let former = (removed.map { paths(in: $0, [""]) } ?? []).filter {
            (try? fileSystem.list($0)) != nil
        }
        return own + former + (purged.map { paths(in: $0, [""]) } ?? [])
    }

    private static func size(of path: String, _ fileSystem: any FileSystem, depth: Int = 0) -> Int64
    {
        guard depth < depthMax, let names = try? fileSystem.list(path) else {
            return (try? fileSystem.size(of: path)) ?? 0
        }
        return names.reduce(0) { $0 + size(of: "\(path)/\($1)", fileSystem, depth: depth + 1) }
    }

    private static func text(_ bytes: Int64) -> String {
        bytes < 10 << 20 ? "\(bytes >> 10) KiB" : "\(bytes >> 20) MiB"
    }

    /// The result for people, as the rest of a line that names the server.
    package var text: String {
        let done =
            removedCount == 0
            ? "deleted nothing"
            : "deleted \(removedCount.counted("old file")), \(DiskCleaning.text(freedBytes))"
        let lines = kept.map { "\n  \($0.path)  \(DiskCleaning.text($0.bytes))" }
        let heading =
            " These folders were set aside, and can have the only copy of their data. Move them to "
            + "another disk, or delete those that you do not need:"
        return "\(done). \(DiskCleaning.text(freeBytes)) are free at \(path)."
            + (lines.isEmpty ? "" : heading + lines.joined())
    }

    /// The result for programs.
    package var json: JSONValue {
        .fields([
            "path": .string(path), "deletedFiles": .integer(removedCount),
            "deletedBytes": .number(freedBytes), "freeBytes": .number(freeBytes),
            "setAside": .list(
                kept.map { .fields(["path": .string($0.path), "bytes": .number($0.bytes)]) }),
        ])
    }
}

extension ManagedEnsemble {
    /// Returns a sentence for each server whose disk is full.
    ///
    /// An engine or systemd restarts such a server again and again, so it need not be dead.
    package func fullDisks(in status: EnsembleStatus) -> [Message] {
        let ids = status.servers.filter { $0.problem == nil && !$0.isStoppedOnPurpose }.map(\.id)
        return servers.filter { ids.contains($0.server.id) }.compactMap { server in
            let full = [server.dataDirectory, server.server.dataLogDir].compactMap(\.self).first {
                (try? server.fileSystem.freeSpace(at: $0)) ?? .max < DiskCleaning.suspectBytesMax
            }
            let id = server.server.id
            return full.map {
                "server \(id): the disk of \($0) is full. To make room: "
                    ++ "\(run: .clean, id, "--ensemble", folder.name)"
            }
        }
    }
}
