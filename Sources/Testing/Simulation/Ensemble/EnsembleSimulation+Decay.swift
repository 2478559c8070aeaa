import AviaryRecords
import Quorum

// Defects of disks. A server may detect them and end itself; then an operator gives it an empty
// directory. It must never serve clients or vote with damaged data.

extension EnsembleSimulation {
    /// Returns whether the disk of this server may be damaged.
    ///
    /// Only a minority of the voters may have damaged disks, and only after all servers have taken
    /// part in an epoch. Otherwise a server that has lost its data would look like a new one.
    func mayDecay(_ host: Int) -> Bool {
        guard !isReconfiguring,
            servers.allSatisfy({ $0.disk?.currentEpoch ?? $0.knownEpoch > .zero })
        else { return false }
        let server = servers[host]
        if server.isDecaying { return true }
        let voters = membership.voters
        let decaying = servers.count { $0.isDecaying && voters.contains($0.id) }
        return !voters.contains(server.id) || (decaying + 1) * 2 < voters.count
    }

    /// Flips bits in a file on the disk.
    func flipBits(_ host: Int, _ random: inout SeededGenerator) {
        guard mayDecay(host) else { return }
        let fileSystem = servers[host].fileSystem
        guard let place = random.pick(fileSystem.exposures) else { return }
        count("flipped bits")
        servers[host].isDecaying = true
        let mask: UInt8 = place.content.isEpoch ? 0x80 : 1 << UInt8(random.below(8))
        fileSystem.damage(
            place.path,
            at: Int64(random.number(place.range.lowerBound...place.range.upperBound - 1)),
            xor: mask)
    }

    /// Sends one of the next writes to a wrong place.
    func misdirectWrite(_ host: Int, _ random: inout SeededGenerator) {
        guard mayDecay(host) else { return }
        servers[host].isDecaying = true
        servers[host].fileSystem.misdirectWrite(random.fork())
    }

    /// Replaces the damaged disk of a server that has ended itself by an empty one.
    func replaceDisk(_ host: Int) {
        let server = servers[host]
        trace { "\(server.id) gets an empty disk" }
        count("disk replaced")
        server.lost = server.lastVouched
        server.fileSystem.erase()
        server.hasLostData = true
        storageChecker.replaced(server.id)
        crash(host)
        server.durable = .none
    }
}
