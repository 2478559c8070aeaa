/// The bytes of a cgroup or a machine that the kernel cannot take back.
struct MemoryUse: Equatable {
    let size: Int
    /// What all processes use.
    let used: Int
    /// What this server uses.
    let own: Int

    /// The bytes that this server may still take; negative if it has too many.
    var free: Int {
        // A margin for bursts, and for the code of the program.
        let ceiling = size - min(size / 10, 2 << 30) - min(size / 8, 16 << 20)
        // Other servers of the ensemble may share this memory, and then grow as much as this one.
        let share = Int(Double(ceiling) * Double(own) / Double(max(1, used, own)))
        // A large neighbour must not stop the writes to a small tree.
        return max(size / 4, share) - own
    }
}

/// Decides on what follows the measurement of each second.
struct MemoryWatch {
    private var hasWarned = false
    /// The lowest use, and the number of measurements, since the last trim.
    private var lowest = 0, count = 0

    private var hadBacklog = false

    /// Returns whether a large backlog of answers has just ended; the allocator may keep its memory.
    mutating func wantsTrim(unsent: Int) -> Bool {
        let hasEnded = hadBacklog && unsent < 1 << 20
        hadBacklog = !hasEnded && (hadBacklog || unsent > 32 << 20)
        return hasEnded
    }

    /// Returns whether the allocator should give back what a burst has left.
    mutating func wantsTrim(at use: MemoryUse) -> Bool {
        (lowest, count) = (min(lowest, use.own), count + 1)
        guard use.own > use.size / 5, use.free < use.size / 3,
            use.own - lowest > use.size / 16 || use.free < use.size / 16 && count >= 4
        else { return false }
        (lowest, count) = (use.own, 0)
        return true
    }

    /// Returns a warning when memory is nearly used up, and again only after the use has dropped clearly.
    mutating func warning(at bytes: Int, of limit: Int) -> String? {
        if bytes * 100 < limit * 70 { hasWarned = false }
        guard bytes * 100 >= limit * 85, !hasWarned else { return nil }
        hasWarned = true
        return "\(bytes >> 20) of \(limit >> 20) MB of memory are used. At the limit the kernel "
            + "kills or throttles this server. Raise the limit, or delete znodes"
    }
}
