import AviaryJute
package import AviaryRecords
import Configuration
import EnsemblePlan
import Messages
package import ServerHosts
import ServerProbes
package import Specs
import Storage

/// Gives the servers of a stopped ensemble other addresses, in their own lists of members.
///
/// Ids, votes and data stay, so every quorum is the same as before. After an interruption it can run again.
package struct AddressChange {
    private let old: ManagedEnsemble
    private let new: ManagedEnsemble

    /// Takes `host` and `listen` from a spec; nil for containers, and for a new ensemble.
    package init?(of folder: EnsembleFolder, to wanted: EnsembleSpec) throws {
        let state = try folder.state
        guard let known = state.spec, known.runtime != .docker else { return nil }
        old = ManagedEnsemble(checking: known, in: state)
        new = ManagedEnsemble(checking: known.located(like: state.meaning(of: wanted)), in: state)
    }

    private var moves: [(old: ServerFolder, new: ServerFolder)] {
        zip(old.servers, new.servers).filter {
            $0.server.host != $1.server.host
                || $0.clientAddress != $1.spec.clientAddress(of: $1.server)
        }
    }

    private func hasDisk(_ files: ServerFolder) -> Bool {
        files.state == .member && files.configuredIdentity == new.state.identity
            && !files.hasNoData
    }

    private var isServing: Bool {
        [old, new].contains {
            $0.status().servers.contains { ["leader", "follower"].contains($0.mode) }
        }
    }

    /// The lost client address, if the spec has another one for it and no server changes its host.
    ///
    /// Such a change concerns neither disks nor votes, so a start makes it by itself.
    package var replacedListenAddress: String? {
        guard let lost = old.state.lostAddress, !keepsLostAddress,
            moves.allSatisfy({ $0.old.server.host == $0.new.server.host }),
            new.servers.allSatisfy(hasDisk), !isServing
        else { return nil }
        return lost.address
    }

    /// Whether the spec still has a client address that this machine lacks.
    package var keepsLostAddress: Bool {
        new.spec.servers.contains {
            new.spec.clientAddress(of: $0).map { !MachineProbe.isHere($0) } ?? false
        }
    }

    /// Refuses a start at addresses that are gone; `command` makes this change.
    package func requireOldAddresses(or command: [String]) throws {
        let gone = moves.first { old, new in
            if old.host.isRemote {
                old.host.connect()
                return old.host.problem != nil && hasDisk(new)
            }
            return new.unavailableAddress != nil || !MachineProbe.isHere(old.server.host)
        }
        guard let gone, !isServing else { return }
        throw LauncherError(
            "server \(gone.old.server.id) cannot start at its old address. If the same disks have new "
                ++ "addresses, type: \(Remedy(.up, command + ["--new-addresses", "--detach"]))")
    }

    /// Writes the addresses; the caller holds the change lock.
    package func perform() throws {
        let members = try new.spec.membership()
        try requireDisks()
        guard !isServing else {
            if moves.isEmpty { return }
            throw LauncherError("\(new.folder.name) serves clients. Stop it first: \(run: .down)")
        }
        for move in moves { try requireOneDisk(move.old, move.new) }
        // A host starts its server at boot, also with another address.
        try new.stop()
        for files in new.servers { try files.writeAddresses(of: members) }
        try new.folder.store.update {
            $0.spec = new.spec
            $0.wanted = $0.wanted?.located(like: new.spec)
        }
    }

    /// Refuses a copy: the original can have later writes, and could start too.
    private func requireOneDisk(_ old: ServerFolder, _ new: ServerFolder) throws {
        let mark = "\(new.path)/\(UInt64.random(in: .min ... .max)).tmp"
        try LauncherFile.write("", to: mark, in: new.fileSystem)
        defer { try? new.fileSystem.remove(mark) }
        guard hasDisk(old), try !old.fileSystem.exists(mark) else { return }
        throw LauncherError(
            "both \(old.server.host) and \(new.server.host) have data of server \(old.server.id), and the copy "
                + "may lack writes. Move \(old.ensemblePath) and its data, so that only one host has them"
        )
    }

    private func requireDisks() throws {
        new.servers.connect()
        for files in new.servers {
            let (id, host) = (files.server.id, files.server.host)
            if let problem = files.host.problem { throw LauncherError(.unreachable, problem) }
            guard hasDisk(files) else {
                throw LauncherError(
                    "\(host) does not have the data of server \(id), and new addresses need all disks. Nothing was changed"
                )
            }
            let addresses = [host, files.spec.clientAddress(of: files.server) ?? host]
            if !files.host.isRemote,
                let other = addresses.first(where: { !MachineProbe.isHere($0) })
            {
                throw LauncherError(
                    .wrong,
                    "this machine does not have the address \(other). 'ip address' lists its addresses"
                )
            }
        }
    }
}

extension EnsembleSpec {
    fileprivate func located(like other: EnsembleSpec) -> EnsembleSpec {
        var spec = reached(like: other)
        for (place, server) in servers.enumerated() {
            guard let named = other.servers.first(where: { $0.id == server.id }) else { continue }
            (spec.servers[place].host, spec.servers[place].clientHost) = (
                named.host, named.clientHost
            )
        }
        return spec
    }
}

extension ServerFolder {
    /// Also changes a proposed list, and those that the server has had to save with its data.
    package func writeAddresses(of new: Membership, withPorts: Bool = false) throws {
        for folder in [path, dataDirectory] {
            for name in try fileSystem.list(folder) where name.hasPrefix("zoo.cfg.dynamic.") {
                let file = "\(folder)/\(name)"
                guard let bytes = try AtomicFile.read(file, in: fileSystem),
                    var own = try? Membership(text: bytes)
                else { continue }
                for (place, member) in own.members.enumerated() {
                    guard let moved = new.member(member.id) else { continue }
                    own.members[place].quorum.host = moved.quorum.host
                    own.members[place].election.host = moved.election.host
                    if let host = moved.client?.host { own.members[place].client?.host = host }
                    guard withPorts else { continue }
                    own.members[place].quorum = moved.quorum
                    own.members[place].election = moved.election
                    own.members[place].client = moved.client
                }
                let text = name.hasSuffix(".next") ? own.text : DynamicFile.text(of: own)
                try AtomicFile.write(Array(text.utf8), to: file, in: fileSystem)
            }
        }
    }
}
