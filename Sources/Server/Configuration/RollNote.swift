package import AviaryRecords

/// The ephemeral znode in which the launcher names the servers that a roll has yet to restart.
package enum RollNote {
    package static let path: Path = "/zookeeper/roll"

    package static func data(_ servers: [ServerID]) -> [UInt8] {
        Array(servers.map(\.description).joined(separator: ",").utf8)
    }

    package static func names(_ server: ServerID, in data: [UInt8]) -> Bool {
        data.prefix(8192).split(separator: UInt8(ascii: ",")).contains {
            $0.elementsEqual(server.description.utf8)
        }
    }
}
