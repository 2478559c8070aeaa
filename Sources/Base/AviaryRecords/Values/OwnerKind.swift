/// The kind of a znode, as its stored `ephemeralOwner` encodes it.
///
/// Container and TTL znodes have a mark in the field that holds the session of an ephemeral znode.
/// The marks never leave the server, and are the same as in Apache ZooKeeper's EphemeralType. This
/// server always recognises TTL marks, even with `extendedTypesEnabled=false`, so that switching
/// the option off deletes nothing.
public enum OwnerKind: Equatable, Sendable {
    case persistent
    case ephemeral(SessionID)
    case container
    /// The znode is deleted when it has no children and its data has not changed for this time.
    case timeToLive(milliseconds: Int64)

    /// The stored value of a container znode.
    public static let containerMark = Int64.min
    /// The longest time to live, in milliseconds (about 34.8 years).
    public static let timeToLiveMillisecondsMax: Int64 = 0xff_ffff_ffff

    private static let timeToLiveMark = Int64(bitPattern: 0xff00_0000_0000_0000)
    private static let timeToLiveMask = Int64(bitPattern: 0xffff_ff00_0000_0000)

    /// Decodes a stored value.
    public init(_ stored: Int64) {
        if stored == 0 {
            self = .persistent
        } else if stored == OwnerKind.containerMark {
            self = .container
        } else if stored & OwnerKind.timeToLiveMask == OwnerKind.timeToLiveMark {
            self = .timeToLive(milliseconds: stored & OwnerKind.timeToLiveMillisecondsMax)
        } else {
            self = .ephemeral(SessionID(stored))
        }
    }

    /// The value to store.
    public var stored: Int64 {
        switch self {
        case .persistent: 0
        case .ephemeral(let session): session.rawValue
        case .container: OwnerKind.containerMark
        case .timeToLive(let milliseconds):
            OwnerKind.timeToLiveMark | (milliseconds & OwnerKind.timeToLiveMillisecondsMax)
        }
    }

    /// The value that clients see: the session of an ephemeral znode, else 0.
    public var visibleOwner: Int64 {
        if case .ephemeral(let session) = self { session.rawValue } else { 0 }
    }
}
