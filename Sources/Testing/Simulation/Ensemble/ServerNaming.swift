import AviaryJute
import AviaryRecords

/// The ids and member lines of the servers in a run.
///
/// The servers themselves are numbered from 1.
package enum ServerNaming: Sendable {
    /// The id of a server is its number.
    case plain
    /// The first ids are 0 and 1, all others are above 255.
    ///
    /// Every second member line has a port for TLS, as in ZooKeeper 3.10.
    case wide

    /// Returns the id of a server.
    ///
    /// A higher number has a higher id.
    func id(_ number: Int) -> ServerID {
        switch self {
        case .plain: ServerID(Int64(number))
        case .wide: ServerID(Int64(number < 3 ? number - 1 : number + 297))
        }
    }

    /// Returns the entry of a server in configurations.
    ///
    /// Its three ports contain its number.
    func member(_ number: Int, _ role: MemberRole) -> Member {
        func place(_ port: Int) -> Endpoint {
            Endpoint(
                host: ByteString("host\(number)"),
                port: UInt16(number + port * EnsembleSimulation.portSpan))
        }
        var member = Member(
            id: id(number), quorum: place(EnsembleSimulation.quorumPort),
            election: place(EnsembleSimulation.electionPort),
            client: place(EnsembleSimulation.clientPort), role: role)
        if self == .wide, number % 2 == 0 {
            member.secureClient = place(EnsembleSimulation.observersPort + 1)
            if number % 4 == 0 { member.client = nil }
        }
        return member
    }
}
