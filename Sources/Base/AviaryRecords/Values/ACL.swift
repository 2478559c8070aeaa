public import AviaryJute

/// The permissions in an entry of an ACL.
public struct Permissions: OptionSet, Hashable, Sendable {
    /// The permissions as 32 bits on the wire.
    ///
    /// Unknown bits are kept unchanged.
    public var rawValue: Int32

    /// Makes permissions from their bits.
    @inlinable
    public init(rawValue: Int32) { self.rawValue = rawValue }

    /// Allows reading the data and listing the children.
    public static let read = Permissions(rawValue: 1)
    /// Allows changing the data.
    public static let write = Permissions(rawValue: 2)
    /// Allows creating children.
    public static let create = Permissions(rawValue: 4)
    /// Allows deleting children.
    public static let delete = Permissions(rawValue: 8)
    /// Allows changing the ACL.
    public static let admin = Permissions(rawValue: 16)
    /// Allows everything.
    public static let all = Permissions(rawValue: 31)
}

/// An identity in a scheme, such as `digest` `user:hash`, `ip` `10.0.0.1` or `world` `anyone`.
public struct Identity: Hashable, Sendable {
    /// The scheme that defines the meaning of the id.
    public var scheme: ByteString
    /// The id within the scheme.
    public var id: ByteString

    /// Makes the identity `id` of `scheme`.
    public init(scheme: ByteString, id: ByteString) {
        self.scheme = scheme
        self.id = id
    }

    /// The identity that every client has.
    public static let anyone = Identity(scheme: "world", id: "anyone")
}

/// One entry of an access control list.
///
/// A single matching entry is enough, and no entry denies access.
public struct ACL: Hashable, Sendable {
    /// The permissions that the entry grants.
    public var permissions: Permissions
    /// The identity that gets them.
    public var identity: Identity

    /// Makes an entry that grants `permissions` to `identity`.
    public init(permissions: Permissions, identity: Identity) {
        self.permissions = permissions
        self.identity = identity
    }

    /// Grants all permissions to every client.
    public static let open = [ACL(permissions: .all, identity: .anyone)]
    /// Grants reading to every client.
    public static let readOnly = [ACL(permissions: .read, identity: .anyone)]
}

extension Identity {
    /// Reads an `Id`; nil if the scheme or the id is null, which no ACL accepts.
    package static func read(from reader: inout JuteReader) throws(JuteError) -> Identity? {
        let scheme = try reader.readString()
        let id = try reader.readString()
        guard let scheme, let id else { return nil }
        return Identity(scheme: scheme, id: id)
    }

    /// Writes an `Id`.
    package func write(to writer: inout JuteWriter) {
        writer.writeString(scheme)
        writer.writeString(id)
    }
}

extension ACL {
    /// Reads a `vector<ACL>`; nil for null.
    ///
    /// A null scheme or id in an entry becomes an empty one.
    package static func readList(from reader: inout JuteReader) throws(JuteError) -> [ACL]? {
        guard let count = try reader.readCount(elementSizeMin: 12) else { return nil }
        var list: [ACL] = []
        list.reserveCapacity(count)
        for _ in 0..<count {
            let permissions = Permissions(rawValue: try reader.readInt32())
            // Clients send null for an empty id, above all with the scheme `auth`. A null scheme
            // becomes an empty one, which belongs to no provider.
            let scheme = try reader.readString() ?? ""
            let id = try reader.readString() ?? ""
            list.append(
                ACL(permissions: permissions, identity: Identity(scheme: scheme, id: id)))
        }
        return list
    }

    /// Writes a `vector<ACL>`; nil is written as null.
    package static func writeList(_ list: [ACL]?, to writer: inout JuteWriter) {
        guard let list else { return writer.writeInt32(-1) }
        writer.writeInt32(Int32(list.count))
        for entry in list {
            writer.writeInt32(entry.permissions.rawValue)
            entry.identity.write(to: &writer)
        }
    }
}
