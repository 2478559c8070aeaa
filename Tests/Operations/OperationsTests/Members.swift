// Member lists for tests.

import AviaryRecords
import Configuration

/// Returns `server.ID` with the ports that match its id.
func member(_ id: Int64) -> Member {
    Member(
        id: ServerID(id), quorum: Endpoint(host: "localhost", port: 2887 + UInt16(id)),
        election: Endpoint(host: "localhost", port: 3887 + UInt16(id)),
        client: Endpoint(host: "0.0.0.0", port: 2180 + UInt16(id)), role: .participant)
}

func members(_ ids: [Int64], version: Int64 = 0) -> Membership {
    Membership(version: version, members: ids.map(member))
}
