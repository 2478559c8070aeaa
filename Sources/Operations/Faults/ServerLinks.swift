internal import NIOCore
internal import NIOPosix
package import ServerHosts

/// All connections between the servers of an ensemble on this machine, which can be cut.
///
/// It listens at the ports where the servers expect each other, and passes everything on to ports that
/// only it knows. So it needs no special rights.
///
/// A cut connection keeps its bytes, and even its end. The servers notice only silence, as in a network
/// that loses all packets. A connection that is opened meanwhile gets no answer until the cut is mended.
package final class ServerLinks: PortDetour {
    /// What belongs to the event loop.
    private final class Table {
        var places: [Place: Int] = [:]
        var links: [ObjectIdentifier: ServerLink] = [:]
        var parted: Set<Int> = []
    }

    private struct Place: Hashable {
        var server: Int
        var port: DetouredPort
    }

    private let loop: any EventLoop
    private let table: NIOLoopBoundBox<Table>

    /// Prepares for the ports of the servers.
    package init() {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        self.loop = loop
        table = NIOLoopBoundBox.makeBoxSendingValue(Table(), eventLoop: loop)
    }

    /// Takes the port of a server, and returns a socket with another port for the server itself.
    package func take(
        _ port: DetouredPort, _ number: Int, of server: Int, orAny: Bool
    ) -> PortReservation? {
        let place = Place(server: server, port: port)
        // The port must have a number that someone has chosen: the system takes others back.
        guard let own = PortReservation.take(number + 5, isLoopback: true, orAny: true) else {
            return nil
        }
        let isOpen = try? loop.submit { [table] in table.value.places[place] != nil }.wait()
        var outer = number
        if isOpen != true {
            guard let socket = PortReservation.take(number, isLoopback: true, orAny: orAny),
                (try? listen(at: socket, for: place)) != nil
            else {
                own.close()
                return nil
            }
            outer = socket.port
        }
        try? loop.submit { [table] in table.value.places[place] = own.port }.wait()
        return own.known(as: outer)
    }

    private func listen(at socket: PortReservation, for place: Place) throws {
        let (loop, table) = (loop, table)
        socket.prepareToListen()
        _ = try ServerBootstrap(group: loop)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let link = ServerLink(at: place.port, channel) {
                        table.value.places[place] ?? 0
                    } isCut: { sender in
                        let parted = table.value.parted
                        return parted.contains(sender) || parted.contains(place.server)
                    } onEnd: {
                        table.value.links[$0] = nil
                    }
                    table.value.links[ObjectIdentifier(link)] = link
                    try channel.pipeline.syncOperations.addHandler(link.handler(isCaller: true))
                }
            }
            .withBoundSocket(socket.descriptor).wait()
    }

    /// Parts these servers from all others and from each other, and connects the rest again.
    package func part(_ servers: Set<Int>) {
        _ = try? loop.submit { [table] in
            table.value.parted = servers
            for link in table.value.links.values { link.pass() }
        }.wait()
    }
}
