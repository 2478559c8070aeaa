package import AviaryJute

/// The names of the znodes by which clients of several libraries queue for a lock or an office.
///
/// A name is an id, a marker and the number that the server appends: `_c_<id>-lock-0000000007`.
/// Contenders with any of these markers exclude each other here. Other libraries see only their
/// own markers.
package enum ContenderMarker: CaseIterable, Sendable {
    /// Curator's `InterProcessMutex` and `LeaderSelector`, and the locks of clients for Go.
    case mutex
    /// The write lock of Curator's `InterProcessReadWriteLock`.
    case write
    /// The read lock of Curator's `InterProcessReadWriteLock`.
    case read
    /// Curator's `LeaderLatch`.
    case latch
    /// Kazoo's `Lock`, `WriteLock` and `Election`.
    case kazooLock
    /// Kazoo's `ReadLock`.
    case kazooRead

    /// The text before the number.
    package var text: ByteString {
        switch self {
        case .mutex: "lock-"
        case .write: "__WRIT__"
        case .read: "__READ__"
        case .latch: "latch-"
        case .kazooLock: "__lock__"
        case .kazooRead: "__rlock__"
        }
    }

    /// Whether several contenders with this marker can hold the lock at the same time.
    package var isShared: Bool { self == .read || self == .kazooRead }

    /// The kind of a new folder.
    ///
    /// Kazoo creates a missing folder only at its first attempt, so a container must not end under it.
    var folderKind: ZnodeKind {
        self == .kazooLock || self == .kazooRead ? .persistent : .container
    }

    /// Returns the name that a client with this id gives its znode, without the number.
    ///
    /// The id must be a UUID: Curator expects one between `_c_` and the marker.
    package func name(id: String) -> ByteString {
        switch self {
        case .mutex, .write, .read, .latch: ByteString("_c_\(id)-\(text)")
        case .kazooLock, .kazooRead: ByteString("\(id.filter { $0 != "-" })\(text)")
        }
    }
}

/// The name of a contender's znode, read into its parts.
package struct ContenderName: Equatable, Sendable {
    /// The whole name.
    package let name: ByteString
    package let marker: ContenderMarker
    /// The number that the server has appended.
    package let number: Int32

    /// Reads a name; nil if it does not belong to a contender.
    package init?(_ name: ByteString) {
        let bytes = name.bytes
        guard bytes.count > 10 else { return nil }
        let digits = bytes[(bytes.count - 10)...]
        guard digits.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }),
            let value = Int64(String(decoding: digits, as: UTF8.self))
        else { return nil }
        let rest = bytes[..<(bytes.count - 10)]
        func marker(of part: ArraySlice<UInt8>) -> ContenderMarker? {
            ContenderMarker.allCases.first { marker in
                part.count >= marker.text.count
                    && part.suffix(marker.text.count).elementsEqual(marker.text.bytes)
            }
        }
        var found = marker(of: rest)
        var isNegative = false
        // A server can give negative numbers at the end of its counter.
        if found == nil, rest.last == UInt8(ascii: "-") {
            found = marker(of: rest.dropLast())
            isNegative = true
        }
        guard let found, let number = Int32(exactly: isNegative ? -value : value) else {
            return nil
        }
        self.name = name
        self.marker = found
        self.number = number
    }

    /// Whether the number is from the end of the counter, so that other contenders can have it too.
    var isAtEnd: Bool { number == .max || number < 0 }

    /// Whether this contender came before `other`, also if one of the numbers has overflowed.
    package func isBefore(_ other: ContenderName) -> Bool { number &- other.number < 0 }

    /// Returns the contender that this one must wait for, or nil if it is its turn.
    ///
    /// This is the last contender before it that excludes it. So the end of one contender wakes one
    /// other, or the readers behind it.
    package func rival(among names: [ByteString]) -> ContenderName? {
        var rival: ContenderName?
        for name in names {
            guard let other = ContenderName(name), other.isBefore(self),
                !marker.isShared || !other.marker.isShared
            else { continue }
            if rival?.isBefore(other) ?? true { rival = other }
        }
        return rival
    }

    /// Returns the contenders among the children of a znode, the first one first.
    package static func inOrder(_ names: [ByteString]) -> [ContenderName] {
        names.compactMap { ContenderName($0) }.sorted { $0.isBefore($1) }
    }
}
