import AviaryRecords
import ServerProbes
import SystemCalls

/// Finds servers that run, whether they answer or not.
///
/// A server that wants another certificate, has too many clients or hangs still accepts a connection.
enum OpenPorts {
    /// A port of a server.
    typealias Port = (server: ServerID, place: ProbeAddress)

    /// Long enough for the system to repeat a lost packet.
    private static let seconds = 2.0

    /// Returns an address that accepts connections, for each server that has one.
    static func find(among ports: [Port]) -> [ServerID: String] {
        var dials: [CInt: Port] = [:]
        for port in ports {
            for address in NetworkAddress.resolve(port.place.host, port.place.port) {
                if let socket = try? StreamSocket.beginConnect(to: address) { dials[socket] = port }
            }
        }
        defer { for socket in dials.keys { Descriptor.close(socket) } }
        var open: [ServerID: String] = [:]
        let end = MonotonicClock.seconds() + seconds
        var left = seconds
        while !dials.isEmpty, left > 0 {
            for socket in Descriptor.wait(toWrite: dials.keys.sorted(), seconds: left) {
                guard let port = dials.removeValue(forKey: socket) else { continue }
                if StreamSocket.failure(of: socket) == nil, open[port.server] == nil {
                    open[port.server] = port.place.text
                }
                Descriptor.close(socket)
            }
            left = end - MonotonicClock.seconds()
        }
        return open
    }
}
