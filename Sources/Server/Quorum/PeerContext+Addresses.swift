import AviaryRecords

// The choice between several addresses of one server: dial the address that answered last, and the
// next one when it fails. The election port and the quorum port of an address are on the same host,
// so both ports share the choice.

extension PeerContext {
    /// Returns the address to dial now; nil if the server has none.
    func preferred(of endpoints: [Endpoint], _ server: ServerID) -> Endpoint? {
        guard endpoints.count > 1 else { return endpoints.first }
        return endpoints[addressTurns[server, default: 0] % endpoints.count]
    }

    /// Switches to the next address, after the dialed one did not answer.
    mutating func preferNext(of endpoints: [Endpoint], _ server: ServerID) {
        guard endpoints.count > 1 else { return }
        addressTurns[server] = (addressTurns[server, default: 0] + 1) % endpoints.count
    }

    /// How long to wait for one address, in milliseconds, while there are others to try.
    var addressPatience: Int64 {
        min(settings.addressPatience ?? .max, settings.connectTimeout)
    }
}
