import SystemCalls

/// Tells other launchers not to choose certain TCP ports, also while no server has them open.
///
/// A mark is the UDP port with the same number, at the loopback address. So all users see it, it ends
/// with its process, and a server can open its TCP port again. Nothing is sent or read there.
package final class PortMarks {
    private var sockets: [Int: CInt] = [:]

    package init() {}

    deinit { for socket in sockets.values { Descriptor.close(socket) } }

    /// Marks ports for as long as this object exists.
    package func add(_ ports: [Int]) {
        // The ports of hundreds of servers must leave descriptors for other work.
        for port in ports where sockets[port] == nil && sockets.count < OwnProcess.openFilesMax / 2
        {
            // A launcher that looks for a mark has it for a moment.
            for _ in 0..<100 where sockets[port] == nil {
                sockets[port] = try? PortMarks.bind(port)
                if sockets[port] == nil { MonotonicClock.sleep(milliseconds: 10) }
            }
            // Another program uses the UDP port, which has the same effect.
            if sockets[port] == nil { sockets[port] = -1 }
        }
    }

    /// Whether any process has marked a port.
    package static func has(_ port: Int) -> Bool {
        do { Descriptor.close(try bind(port)) } catch { return error == .addressInUse }
        return false
    }

    private static func bind(_ port: Int) throws(SystemError) -> CInt {
        try DatagramSocket.bound(to: NetworkAddress(isLoopback: true, port: port))
    }
}
