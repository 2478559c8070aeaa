// The rules for the ids of an ensemble's servers.
//
// A session id begins with the lowest byte of the id of the server that created it. So two servers
// whose ids share that byte could give the same session id to two clients.

extension ServerID {
    /// The highest id.
    ///
    /// Apache ZooKeeper reserves the next one for observers without an id.
    public static let highest = ServerID(Int64.max - 1)
    /// The highest id with `extendedTypesEnabled`.
    ///
    /// The session ids of servers from 255 on could look like the mark of a znode with a time to
    /// live.
    public static let highestWithExtendedTypes = ServerID(254)

    /// The first byte of all session ids of this server.
    public var lowestByte: UInt8 { UInt8(truncatingIfNeeded: rawValue) }

    /// Returns why the servers of one ensemble cannot have these ids; nil if they can.
    ///
    /// `ids` may be a single id. `present` are the ids of existing members: they are not checked
    /// themselves, but the new ids must be compatible with them. The answer is a sentence without
    /// its period, for an error message.
    public static func refusal(
        of ids: some Sequence<ServerID>, joining present: [ServerID] = [],
        extendedTypesEnabled: Bool = false
    ) -> String? {
        var owners: [UInt8: ServerID] = [:]
        for id in present { owners[id.lowestByte] = id }
        for id in Set(ids).subtracting(present).sorted() {
            guard (0...highest.rawValue).contains(id.rawValue) else {
                return "\(id) cannot be a server's id: ids are 0, 1, 2 and so on"
            }
            if extendedTypesEnabled, id > highestWithExtendedTypes {
                return "server id \(id) is above \(highestWithExtendedTypes), the highest that "
                    + "extendedTypesEnabled=true allows: give that server a lower id"
            }
            if let other = owners.updateValue(id, forKey: id.lowestByte) {
                return "server ids \(other) and \(id) differ by a multiple of 256, so both servers "
                    + "could give out the same session id: give one of them another id"
            }
        }
        return nil
    }
}
