import AviaryRecords
import DataHistory
import EnsembleRecovery
import Messages
import ServerHosts
import Storage

/// Begins a new ensemble with a backup, in the first pod; the others join it.
///
/// The history is written beside the empty data, and one change of the record then puts it in force.
/// It gets a new identity and has no members, so a clone never calls the original.
struct PodRestore {
    private static let rclone = [
        "/run/aviary/tools/rclone", "--config", "/run/aviary/rclone/rclone.conf",
    ]
    private static let secondsMax = 86_400.0

    private let context: PodContext
    /// A place of rclone, or the absolute path of a backup's folder.
    private let source: String
    private let moment: Moment?
    private let identity: String

    private var pod: Pod { context.pod }
    private var scratch: String { context.volume.directories.data + "/fetched" }

    init(_ context: PodContext, from source: String, to text: String?) throws(LauncherError) {
        (self.context, self.source, moment) = (context, source, text.flatMap { Moment($0) })
        identity = "\(context.pod.set).\(randomWord())"
        if let text, moment == nil {
            throw LauncherError(
                "restore.to is a time such as 2026-12-23T06:17:05 (UTC) or a zxid, not \(text)")
        }
    }

    func perform(replacing expected: ClusterRecord?) async throws(LauncherError) {
        context.events.state(.info, "Restoring", "\(pod.name) reads the backup in \(source)")
        let account: String
        do { account = try source.hasPrefix("/") ? write(from: source) : fetchAndWrite() } catch {
            throw LauncherError(describing: error)
        }
        let members = Membership(version: 0, members: [pod.member(pod.id)].compactMap { $0 })
        var isFounded = false
        try await context.api.updateRecord(of: pod) { record in
            isFounded = record == expected
            if isFounded {
                record = ClusterRecord(
                    members: members, identity: identity, isManaged: true, restoredFrom: source)
            }
        }
        if isFounded { context.events.step("Restored", "Restored from \(source). \(account)") }
    }

    private func write(from folder: String) throws -> String {
        try context.volume.removeRecovered()
        return try EnsembleRestore.begin(
            context.volume.recovered(as: identity), from: folder, to: moment,
            revoked: context.watch.state.set?.revoked ?? [])
    }

    private func fetchAndWrite() throws -> String {
        defer { try? FileTree.remove(scratch, in: POSIXFileSystem()) }
        let listing = try run(
            Self.rclone + [
                "lsf", "--files-only", "-R", "--max-depth=2", "--format=sp", "--", source,
            ])
        var reasons: [String] = []
        for object in try StoredBackups(listing: listing).candidates(for: moment, in: source) {
            try? FileTree.remove(scratch, in: POSIXFileSystem())
            try POSIXFileSystem().makeDirectory(scratch + "/backup")
            // A failed download says nothing about the object, so it must not lead to an older one.
            _ = try run(
                Self.rclone + ["copyto", "--", "\(source)/\(object.path)", scratch + "/backup.tar"])
            let free = try POSIXFileSystem().freeSpace(at: scratch)
            guard free > 2 * Int64(object.size) + (16 << 20) else {
                throw LauncherError(
                    "the volume needs room for three times the \(object.size) bytes of \(object.path)"
                )
            }
            do {
                _ = try run(["tar", "-x", "-f", scratch + "/backup.tar", "-C", scratch + "/backup"])
                let account = try write(from: scratch + "/backup")
                return "The object is \(object.path). \(account)"
                    + (reasons.last.map { ". A newer one does not lead there: \($0)" } ?? "")
            } catch {
                reasons.append("\(object.path): \(LauncherError(describing: error).description)")
            }
        }
        throw LauncherError("no backup in \(source) can be restored: \(reasons.last ?? "")")
    }

    private func run(_ words: [String]) throws(LauncherError) -> String {
        let result = Command.run(words, seconds: Self.secondsMax)
        guard result.code == 0 else { throw LauncherError(result.complaint) }
        return result.output
    }
}
