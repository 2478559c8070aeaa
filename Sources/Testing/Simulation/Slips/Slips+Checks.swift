import AviaryJute
import AviaryRecords
import DataHistory
import Quorum
import ServerCore
import Storage

// What must hold whatever the operator does: no server deletes an acknowledged write that has survived, and
// no server shows its clients a tree with transactions of two histories.

extension Slips {
    /// Checks a server that has performed effects.
    func look(at replica: Replica, _ server: SimulatedServer) {
        let isKnown = witness.knows(replica.treeDigest, after: replica.applied)
        guard replica.isServing else { return }
        if case .leading = replica.currentRole {
            if hasRejected(server) {
                ensemble.fail("S28: server \(server.id) leads with a history that it has rejected")
            }
            // Without marks, a learner logs the other history before the digests show it.
            if !isKnown, !hasMarks || hasRunAlone { return witness.accept(replica.treeDigest) }
        }
        if !isKnown { ensemble.fail("S27: server \(server.id) serves a mixture of two histories") }
    }

    func hasRejected(_ server: SimulatedServer) -> Bool {
        let file = RejectionFile(beside: Wreck.directories.snapshots, in: server.fileSystem)
        return server.fileSystem.content(of: file.path) != nil
    }

    // MARK: Copies without a proof

    /// Notes the writes that a server may put into a folder `cut`, because it cannot know better.
    func willKeepWithoutProof(_ id: ServerID) {
        guard let server = ensemble.servers.first(where: { $0.id == id }) else { return }
        let files = server.fileSystem.remains(seed: 0)
        let committed =
            hasMarks && !hasRunAlone ? try? CommitMark(Wreck.directories, in: files).read() : nil
        let tree = try? Restoration(DataPlace(Wreck.directories, in: files), to: nil)
        let known = try? Restoration(
            DataPlace(Wreck.directories, in: files), to: .zxid(committed ?? .zero))
        // A purge can have removed the logs of that moment.
        unproven[id, default: []].formUnion(znodes(tree).subtracting(znodes(known)))
    }

    func cuts(on server: SimulatedServer) -> [FormerHistory] {
        let files = server.fileSystem.remains(seed: 0)
        return ((try? FormerHistory.list(Wreck.directories, in: files)) ?? [])
            .filter { $0.label.kind == .cut }
    }

    // MARK: Where the writes are

    /// The acknowledged writes that have survived on some disk, except those that a server with too many
    /// copies may delete.
    var owed: Set<Path> {
        let full = ensemble.servers.filter { cuts(on: $0).count >= FormerHistory.cutCountMax }
        return full.reduce(depositor.acknowledged.subtracting(destroyed)) {
            $0.subtracting(unproven[$1.id] ?? [])
        }
    }

    func require(in found: Set<Path>, _ complaint: String) {
        guard let lost = owed.subtracting(found).min() else { return }
        ensemble.fail("S23: the acknowledged znode \(lost) is \(complaint)")
    }

    func requireOnDisks() { require(in: onDisks, "on no disk any more") }

    func tree(of server: SimulatedServer) -> Set<Path> {
        guard let (_, body, trailer) = server.replica?.databaseImage else { return [] }
        var list = ZnodeList()
        _ = try? SnapshotImage.read(
            SnapshotImage.make(body: body, trailer: trailer).rawSpan, into: &list)
        return Set(list.znodes.keys)
    }

    var onDisks: Set<Path> {
        ensemble.servers.reduce(into: []) { found, server in
            let files = server.fileSystem.remains(seed: 0)
            found.formUnion(
                znodes(try? Restoration(DataPlace(Wreck.directories, in: files), to: nil)))
            found.formUnion(setAside(on: server))
        }
    }

    func setAside(on server: SimulatedServer) -> Set<Path> {
        let files = server.fileSystem.remains(seed: 0)
        let histories = (try? FormerHistory.list(Wreck.directories, in: files)) ?? []
        return histories.reduce(into: []) {
            $0.formUnion(znodes(try? Restoration(DataPlace(at: $1.snapshots, in: files), to: nil)))
        }
    }

    /// Returns the znodes that `aviary restore` brings back.
    private func znodes(_ restoration: Restoration?) -> Set<Path> {
        Set(((try? restoration?.znodes(below: .root)) ?? [:]).keys)
    }
}
